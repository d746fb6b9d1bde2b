namespace HotStuff.StateMachine;

/// <summary>The entries of a state in memory.</summary>
internal sealed class MemoryEntries(EntryTable table) : IEntries
{
    private readonly List<FrozenEntries> _frozen = [];

    /// <summary>Only for reading.</summary>
    public EntryTable Table => table;

    public long Count => table.Count;

    public long? KnownCount => Count;

    /// <summary>Memory allocated for keys and values.</summary>
    public long Bytes => table.Bytes;

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        var isFound = table.TryFind(key, out var entry);
        value = isFound ? entry.Value : [];
        return isFound;
    }

    void IEntries.Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Put(key, value);

    /// <summary>Returns the entry's id in the <see cref="Table"/>.</summary>
    public int Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        SaveForSnapshots(key);
        return table.Put(key, value);
    }

    public void Delete(ReadOnlySpan<byte> key)
    {
        SaveForSnapshots(key);
        table.Remove(key);
    }

    public EntryCursor OpenCursor() => table.OpenLiveCursor();

    public FrozenEntries Freeze()
    {
        var frozen = new FrozenEntries(this, _frozen.Remove);
        _frozen.Add(frozen);
        return frozen;
    }

    private void SaveForSnapshots(ReadOnlySpan<byte> key)
    {
        foreach (var frozen in _frozen)
            frozen.Save(key);
    }
}

/// <summary>A copy-on-write view of the entries, read once in order. Only entries that change before being read are copied.</summary>
internal sealed class FrozenEntries(MemoryEntries now, Func<FrozenEntries, bool> end) : IEntrySource, IDisposable
{
    private readonly EntryTable _before = new();

    public long Count { get; } = now.Count;

    /// <summary>The first key that is still to be read.</summary>
    public byte[] Unread { get; set; } = [];

    public EntryCursor OpenCursor() => new MergedCursor(_before.OpenCursor(), now.OpenCursor());

    /// <summary>Saves an entry before it changes, unless already read or saved.</summary>
    public void Save(ReadOnlySpan<byte> key)
    {
        if (key.SequenceCompareTo(Unread) < 0 || _before.TryFind(key, out _))
            return;
        if (now.TryGet(key, out var value))
            _before.Put(key, value);
        else
            _before.PutRemoval(key);
    }

    public void Dispose() => end(this);
}
