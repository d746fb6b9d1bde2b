using System.Buffers;

namespace HotStuff.States;

/// <summary>
/// The state machine's part of a snapshot, read from a copy of the database on the checkpoint thread. It begins once the writer has made
/// that copy.
/// </summary>
/// <param name="linked">Opens the copy, and waits for the writer if needed.</param>
/// <param name="begin">Begins the snapshot of the opened copy.</param>
/// <param name="end">Runs after the copy is closed, and learns whether the last piece was written.</param>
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

/// <summary>The entries of a copy, for the passes of a whole snapshot.</summary>
internal sealed class CopiedEntries(IEntryDatabase copy, CancellationToken cancellation) : IEntrySource
{
    public long Count => OpenCursor().CountAll();

    public IEntryCursor OpenCursor() => copy.OpenPass(cancellation);
}
