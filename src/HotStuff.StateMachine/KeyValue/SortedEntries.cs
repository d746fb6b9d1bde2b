using System.Diagnostics.CodeAnalysis;

namespace HotStuff.StateMachine;

/// <summary>Entries in a hash table for allocation-free lookups, and in a sorted index that only inserts and removals touch.</summary>
internal sealed class SortedEntries
{
    private readonly Dictionary<byte[], Entry> _byKey = new(ByteStringComparer.Instance);
    private readonly Dictionary<byte[], Entry>.AlternateLookup<ReadOnlySpan<byte>> _lookup;
    private readonly OrderedEntries _inOrder = new();
    private readonly List<FrozenEntries> _frozen = [];

    public SortedEntries() => _lookup = _byKey.GetAlternateLookup<ReadOnlySpan<byte>>();

    public int Count => _byKey.Count;

    public bool TryGet(ReadOnlySpan<byte> key, [MaybeNullWhen(false)] out Entry entry) => _lookup.TryGetValue(key, out entry);

    public void Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (_lookup.TryGetValue(key, out var entry))
        {
            SaveForSnapshots(entry.Key, entry);
            entry.Set(value);
            return;
        }

        Add(new Entry(key.ToArray(), value.ToArray()));
    }

    /// <summary>The key must be absent.</summary>
    public void Add(Entry entry)
    {
        SaveForSnapshots(entry.Key, null);
        _byKey.Add(entry.Key, entry);
        _inOrder.Add(entry);
    }

    public bool Remove(ReadOnlySpan<byte> key)
    {
        if (!_lookup.Remove(key, out _, out var entry))
            return false;
        SaveForSnapshots(entry.Key, entry);
        _inOrder.Remove(key);
        return true;
    }

    /// <summary>The entries in [start, end), in order. An empty end is unbounded.</summary>
    public IEnumerable<Entry> Range(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        var entries = _inOrder.From(start);
        if (end.IsEmpty)
            return entries;
        var last = end.ToArray();
        return entries.TakeWhile(entry => entry.Key.AsSpan().SequenceCompareTo(last) < 0);
    }

    public FrozenEntries Freeze()
    {
        var frozen = new FrozenEntries(_inOrder, Count, _frozen.Remove);
        _frozen.Add(frozen);
        return frozen;
    }

    private void SaveForSnapshots(byte[] key, Entry? entry)
    {
        foreach (var frozen in _frozen)
            frozen.Save(key, entry);
    }
}
