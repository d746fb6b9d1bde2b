namespace HotStuff.StateStore;

/// <summary>A state in memory that also has a database. Commands only mark what they change, and never read the database.</summary>
internal sealed class MirroredEntries : IStoredEntries
{
    // The executor holds it while it changes the entries, and the writer while it reads them.
    private readonly Lock _gate = new();
    private readonly MemoryEntries _memory;
    private readonly List<MarkedChanges> _frozen = [];
    private MarkedChanges _open;

    /// <summary>The database must have the same entries as the memory.</summary>
    public MirroredEntries(IEntryDatabase database, MemoryEntries memory)
    {
        Database = database;
        _memory = memory;
        _open = new MarkedChanges(memory.Table, _gate);
    }

    public IEntryDatabase Database { get; }

    public long Count => _memory.Count;

    public long? KnownCount => Count;

    public long ChangedBytes => _open.Bytes;

    public long Reads => 0;

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value) => _memory.TryGet(key, out value);

    public EntryCursor OpenCursor() => _memory.OpenCursor();

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        lock (_gate)
        {
            if (_frozen.Count > 0 && _memory.Table.TryFind(key, out var entry))
                SaveForWriter(entry);
            var before = Count;
            var id = _memory.Put(key, value);
            _open.NotePut(id, isNew: Count > before);
        }
    }

    public void Delete(ReadOnlySpan<byte> key)
    {
        if (!_memory.Table.TryFind(key, out var entry))
            return;
        _open.NoteDelete(entry);
        lock (_gate)
        {
            SaveForWriter(entry);
            _memory.Delete(key);
        }
    }

    public IFrozenChanges Freeze()
    {
        _frozen.Add(_open);
        _open = new MarkedChanges(_memory.Table, _gate);
        return _frozen[^1];
    }

    public void DropWritten() => _frozen.RemoveAll(changes => changes.IsRead);

    private void SaveForWriter(EntryRecord entry)
    {
        foreach (var changes in _frozen)
            changes.Save(entry);
    }
}
