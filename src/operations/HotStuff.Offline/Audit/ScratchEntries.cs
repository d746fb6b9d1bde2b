using System.Buffers;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>
/// Moves an audit's entries to a temporary database once they outgrow a limit, and from then on hashes only the changed pages. Within its
/// quotas, one member can store more than an auditor has memory.
/// </summary>
internal sealed class ScratchEntries(EntryStore store, long maxMemoryBytes) : IDisposable
{
    private const long CacheBytes = 256 * 1024 * 1024;
    private const int BatchesInMemoryLimit = 8;
    private const int PieceBytes = 256 * 1024;

    private static readonly TimeSpan CompactionPause = TimeSpan.FromMilliseconds(50);

    private readonly ChangedKeys _changed = new();
    private ScratchDirectory? _directory;
    private OverlayEntries? _entries;
    private Height? _indexed;

    // After a backup, only the changes since its checkpoint are in memory.
    private long BytesInMemory => store.Stored is OverlayEntries overlay ? overlay.ChangedBytes : ((MemoryEntries)store.Stored).Bytes;

    public void AfterBlock(Height height)
    {
        if (_entries is null && BytesInMemory > maxMemoryBytes)
            MoveToDisk();
        else if (_entries?.ChangedBytes > maxMemoryBytes / BatchesInMemoryLimit)
            WriteChanges(_entries, height);
    }

    /// <summary>The page index of the entries after a block; null while they are in memory.</summary>
    public IStateSnapshot? IndexAt(Height height)
    {
        if (_entries is null)
            return null;
        WriteChanges(_entries, height);
        var (latest, next) = (_directory!.PathOf("index"), _directory.PathOf("index.next"));
        var changed = _indexed is { } indexed ? _changed.Between(indexed, height) : null;
        using (var earlier = changed is null ? Stream.Null : File.OpenRead(latest))
        using (var index = new PageIndexSnapshot(_entries.Database, changed is null ? null : (Page.ReadAll(earlier), changed)))
            Save(index, next);
        File.Move(next, latest, overwrite: true);
        _changed.Reset(height);
        _indexed = height;
        return new SavedIndex(File.OpenRead(latest));
    }

    public void Dispose()
    {
        _entries?.Database.Dispose();
        _directory?.Dispose();
    }

    private static void Save(PageIndexSnapshot index, string path)
    {
        using var file = File.Create(path);
        var piece = new ArrayBufferWriter<byte>();
        for (var hasMore = true; hasMore; piece.ResetWrittenCount())
        {
            hasMore = index.WriteNext(piece, PieceBytes);
            file.Write(piece.WrittenSpan);
        }
    }

    private void MoveToDisk()
    {
        _directory = ScratchDirectory.Create();
        _entries = new OverlayEntries(new RocksDisk(_directory.Path, CacheBytes).Open("entries"), _ => { });
        using var loader = new EntryLoader(_entries.Database);
        using var entry = store.Stored.OpenCursor();
        for (entry.Seek([]); entry.IsValid; entry.Next())
            loader.Add(entry.Key, entry.Value);
        loader.Commit();
        store.Stored = _entries;
    }

    private void WriteChanges(OverlayEntries entries, Height height)
    {
#pragma warning disable RS0030 // No simulated state is large enough to get here.
        while (entries.Database.Backlog >= 1)
            Thread.Sleep(CompactionPause);
#pragma warning restore RS0030
        // Nothing reads this progress record, but RocksDB rejects an empty write batch.
        using var batch = entries.Database.Begin([new byte[1]]);
        entries.Freeze().WriteTo(_changed.Record(height, batch, entries.Database));
        entries.DropWritten();
    }

    private sealed class SavedIndex(Stream file) : IStateSnapshot
    {
        public bool WriteNext(IBufferWriter<byte> destination, int bytes)
        {
            var read = file.Read(destination.GetSpan(bytes));
            destination.Advance(read);
            return read > 0;
        }

        public void Dispose() => file.Dispose();
    }
}
