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

/// <summary>A key and its value.</summary>
internal sealed class Entry(byte[] key, byte[] value)
{
    public byte[] Key { get; } = key;

    public byte[] Value { get; private set; } = value;

    public void Set(ReadOnlySpan<byte> value)
    {
        if (value.Length == Value.Length)
            value.CopyTo(Value);
        else
            Value = value.ToArray();
    }
}

/// <summary>Compares byte strings, with dictionary lookup by span.</summary>
internal sealed class ByteStringComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
{
    public static ByteStringComparer Instance { get; } = new();

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

    public int GetHashCode(byte[] obj) => GetHashCode(obj.AsSpan());

    // The runtime's random seed prevents chosen collisions. The dictionary's order is never used.
    public int GetHashCode(ReadOnlySpan<byte> alternate)
    {
        var hash = new HashCode();
        hash.AddBytes(alternate);
        return hash.ToHashCode();
    }

    public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
}

/// <summary>A copy-on-write view of the entries, read once in order. Only entries that change before being read are copied.</summary>
internal sealed class FrozenEntries(OrderedEntries now, int count, Func<FrozenEntries, bool> end) : IDisposable
{
    // Marks a key that was absent.
    private static readonly byte[] None = new byte[1];

    private readonly OrderedEntries _before = new();
    private byte[] _last = [];

    public int Count => count;

    /// <summary>Continues until <paramref name="take"/> returns false. Returns false when no entries remain.</summary>
    public bool Read(Func<Entry, bool> take)
    {
        using var changing = now.From(_last, isExclusive: true).GetEnumerator();
        using var changed = _before.From(_last, isExclusive: true).GetEnumerator();
        var (isChanging, isChanged) = (changing.MoveNext(), changed.MoveNext());
        while (isChanging || isChanged)
        {
            var order = !isChanged ? -1 : !isChanging ? 1 : changing.Current.Key.AsSpan().SequenceCompareTo(changed.Current.Key);
            var next = order < 0 ? changing.Current : changed.Current;
            _last = next.Key;
            if (!ReferenceEquals(next.Value, None) && !take(next))
                return true;
            if (order <= 0)
                isChanging = changing.MoveNext();
            if (order >= 0)
                isChanged = changed.MoveNext();
        }

        return false;
    }

    /// <summary>Saves an entry before it changes, unless already read or saved. Null means absent.</summary>
    public void Save(byte[] key, Entry? entry)
    {
        if (_last.AsSpan().SequenceCompareTo(key) < 0 && !_before.Contains(key))
            _before.Add(new Entry(key, entry?.Value.AsSpan().ToArray() ?? None));
    }

    public void Dispose() => end(this);
}
