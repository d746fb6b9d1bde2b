using System.Buffers;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>
/// Moves the entries of an <see cref="OfflineState"/> to a temporary database once they outgrow a limit, and from then on hashes only the
/// changed pages. Within its quotas, one member can store more than an auditor has memory.
/// </summary>
internal sealed class ScratchEntries(EntryStore store, long maxMemoryBytes) : IDisposable
{
    private const long CacheBytes = 256 * 1024 * 1024;
    private const int BatchesInMemoryLimit = 2;
    private const int PieceBytes = 256 * 1024;

    private static readonly TimeSpan CompactionPause = TimeSpan.FromMilliseconds(50);

    private readonly ChangedKeys _changed = new();
    private ScratchDirectory? _directory;
    private IEntryDatabase? _readOnly;

    // Null until the entries are in a database that may be written.
    private OverlayEntries? _entries;
    private Height? _indexed;

    private ScratchDirectory Folder => _directory ??= ScratchDirectory.Create();

    // A rehearsal wraps the entries.
    private IEntries Current
    {
        get => store.Stored is EntryDifference watched ? watched.Wrapped : store.Stored;
        set
        {
            if (store.Stored is EntryDifference watched)
                watched.Wrapped = value;
            else
                store.Stored = value;
        }
    }

    private long BytesInMemory => Current is OverlayEntries overlay ? overlay.ChangedBytes : ((MemoryEntries)Current).Bytes;

    /// <summary>Takes the entries of an incremental snapshot. Unless they are a temporary copy, they are not modified.</summary>
    public void Open(string directory, string name, bool isTemporary)
    {
        var disk = new RocksDisk(Path.Combine(directory, "state"), CacheBytes);
        if (!disk.Has(name))
            throw new StoreException($"{directory} lacks state/{name}");
        Current = isTemporary
            ? _entries = Writable(disk, name)
            : new OverlayEntries(_readOnly = disk.OpenToRead(name), _ => { });
    }

    /// <summary>Takes the entries of a full snapshot, for <see cref="EntryStore.Load"/>.</summary>
    public IEntries Load(IEnumerable<SnapshotEntry> entries)
    {
        var memory = store.InMemory([]);
        using var rest = entries.GetEnumerator();
        while (memory.Bytes <= maxMemoryBytes)
        {
            if (!rest.MoveNext())
                return memory;
            memory.Put(rest.Current.Key.Span, rest.Current.Value.Span);
        }

        return CopyToDisk(memory, rest);
    }

    public void AfterBlock(Height height)
    {
        if (_entries is null && BytesInMemory > maxMemoryBytes)
        {
            store.SaveLedger();
            Current = CopyToDisk(Current, following: null);
            _readOnly?.Dispose();
            _readOnly = null;
        }
        else if (_entries?.ChangedBytes > maxMemoryBytes / BatchesInMemoryLimit)
        {
            WriteChanges(_entries, height);
        }
    }

    /// <summary>The page index of the entries after a block; null while they are in memory.</summary>
    public IStateSnapshot? IndexAt(Height height)
    {
        if (_entries is null)
            return null;
        WriteChanges(_entries, height);
        var (latest, next) = (Folder.PathOf("index"), Folder.PathOf("index.next"));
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
        _readOnly?.Dispose();
        _directory?.Dispose();
    }

    private static OverlayEntries Writable(RocksDisk disk, string name)
    {
        var entries = new OverlayEntries(disk.Open(name), _ => { });
        entries.UseFilter(disk);
        return entries;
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

    private OverlayEntries CopyToDisk(IEntries entries, IEnumerator<SnapshotEntry>? following)
    {
        _entries = Writable(new RocksDisk(Folder.Path, CacheBytes), "entries");
        using var loader = new EntryLoader(_entries.Database);
        using var entry = entries.OpenCursor();
        for (entry.Seek([]); entry.IsValid; entry.Next())
            loader.Add(entry.Key, entry.Value);
        while (following?.MoveNext() == true)
            loader.Add(following.Current.Key.Span, following.Current.Value.Span);
        loader.Commit();
        return _entries;
    }

    private void WriteChanges(OverlayEntries entries, Height height)
    {
        // No simulated state is large enough to get here.
        while (entries.Database.Backlog >= 1)
            Thread.Sleep(CompactionPause);
        // Nothing reads this progress record, but RocksDB rejects an empty write batch.
        using var batch = entries.Database.Begin([new byte[1]]);
        entries.Freeze().WriteTo(_indexed is null ? batch : _changed.Record(height, batch, entries.Database));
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
