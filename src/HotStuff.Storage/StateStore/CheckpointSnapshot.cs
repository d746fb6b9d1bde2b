using System.Buffers;

namespace HotStuff.StateStore;

/// <summary>
/// The state machine's part of a snapshot, read from a copy of the database on the checkpoint thread. The snapshot begins once the writer
/// has made that copy.
/// </summary>
/// <param name="linked">Opens the copy, and waits for the writer if needed.</param>
/// <param name="begin">Begins the snapshot of the opened copy.</param>
/// <param name="end">Runs after the copy is closed, and is told whether the last piece was written.</param>
internal sealed class CheckpointSnapshot(Func<IEntryDatabase> linked, Func<IEntryDatabase, IStateSnapshot> begin, Action<bool> end)
    : IStateSnapshot
{
    private IEntryDatabase? _copy;
    private IStateSnapshot? _snapshot;
    private bool _isComplete;

    public bool WriteNext(IBufferWriter<byte> destination, int bytes)
    {
        _isComplete = !(_snapshot ??= begin(_copy ??= linked())).WriteNext(destination, bytes);
        return !_isComplete;
    }

    public void Dispose()
    {
        _snapshot?.Dispose();
        _copy?.Dispose();
        end(_isComplete);
    }
}

/// <summary>The entries of a copy, for the passes of a snapshot.</summary>
internal sealed class CopiedEntries(IEntryDatabase copy, CheckpointPace pace, CancellationToken cancellation) : IEntrySource
{
    public long Count => OpenCursor().CountAll();

    public EntryCursor OpenCursor() => new Paced(copy.OpenPass(cancellation), pace);

    private sealed class Paced(EntryCursor cursor, CheckpointPace pace) : EntryCursor
    {
        // Reading the clock for each entry would slow a pass down.
        private const int EntriesInStep = 64;

        private uint _entries;

        public override bool IsValid => cursor.IsValid;

        public override ReadOnlySpan<byte> Key => cursor.Key;

        public override ReadOnlySpan<byte> Value => cursor.Value;

        public override void Seek(ReadOnlySpan<byte> key, byte[]? limit = null)
        {
            pace.Step();
            cursor.Seek(key, limit);
        }

        public override void SeekDown(ReadOnlySpan<byte> key, byte[] lowest)
        {
            pace.Step();
            cursor.SeekDown(key, lowest);
        }

        public override void Next()
        {
            if (++_entries % EntriesInStep == 0)
                pace.Step();
            cursor.Next();
        }

        public override void Dispose() => cursor.Dispose();
    }
}

/// <summary>Throttles between pieces, because the client table and unchanged pages are not read through a cursor.</summary>
internal sealed class PacedSnapshot(IStateSnapshot snapshot, CheckpointPace pace) : IStateSnapshot
{
    public bool WriteNext(IBufferWriter<byte> destination, int bytes)
    {
        pace.Step();
        return snapshot.WriteNext(destination, bytes);
    }

    public void Dispose() => snapshot.Dispose();
}
