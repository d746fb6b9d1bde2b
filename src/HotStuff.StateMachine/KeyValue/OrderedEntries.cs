using System.Runtime.InteropServices;

namespace HotStuff.StateMachine;

/// <summary>
/// Entries sorted by key in leaves of a few hundred, for sequential access at 11 bytes of overhead per key (a tree takes 48). Must not
/// change during enumeration.
/// </summary>
internal sealed class OrderedEntries
{
    private const int LeafSize = 512;

    private readonly List<List<Entry>> _leaves = [];

    /// <summary>Enumerates from a key; from the first if it is empty.</summary>
    public IEnumerable<Entry> From(ReadOnlySpan<byte> start, bool isExclusive = false)
    {
        if (_leaves.Count == 0)
            return [];
        var leaf = LeafOf(start);
        var index = Find(_leaves[leaf], start);
        return Enumerate(leaf, index < 0 ? ~index : isExclusive ? index + 1 : index);
    }

    public bool Contains(ReadOnlySpan<byte> key) => _leaves.Count > 0 && Find(_leaves[LeafOf(key)], key) >= 0;

    /// <summary>The key must be absent.</summary>
    public void Add(Entry entry)
    {
        var place = LeafOf(entry.Key);
        if (_leaves.Count == 0)
            _leaves.Add(new List<Entry>(LeafSize));
        var leaf = _leaves[place];
        var index = ~Find(leaf, entry.Key);
        if (leaf.Count == LeafSize)
        {
            // Sequential inserts fill each leaf completely.
            var kept = place == _leaves.Count - 1 && index == LeafSize ? LeafSize : LeafSize / 2;
            var next = new List<Entry>(LeafSize);
            next.AddRange(CollectionsMarshal.AsSpan(leaf)[kept..]);
            leaf.RemoveRange(kept, next.Count);
            _leaves.Insert(place + 1, next);
            if (index > kept || kept == LeafSize)
                (leaf, index) = (next, index - kept);
        }

        leaf.Insert(index, entry);
    }

    /// <summary>The key must be present.</summary>
    public void Remove(ReadOnlySpan<byte> key)
    {
        var place = LeafOf(key);
        var leaf = _leaves[place];
        leaf.RemoveAt(Find(leaf, key));
        if (leaf.Count == 0)
            _leaves.RemoveAt(place);
        else if (place + 1 < _leaves.Count && leaf.Count + _leaves[place + 1].Count <= LeafSize / 2)
            Join(place);
    }

    private void Join(int place)
    {
        _leaves[place].AddRange(_leaves[place + 1]);
        _leaves.RemoveAt(place + 1);
    }

    private IEnumerable<Entry> Enumerate(int leaf, int index)
    {
        for (; leaf < _leaves.Count; leaf++, index = 0)
        {
            for (var current = _leaves[leaf]; index < current.Count; index++)
                yield return current[index];
        }
    }

    /// <summary>The last leaf starting at or before the key, or else the first.</summary>
    private int LeafOf(ReadOnlySpan<byte> key)
    {
        var place = CollectionsMarshal.AsSpan(_leaves).BinarySearch(new KeyOrder(key));
        return place >= 0 ? place : Math.Max(~place - 1, 0);
    }

    /// <summary>The key's index, or the complement of its insertion point.</summary>
    private static int Find(List<Entry> leaf, ReadOnlySpan<byte> key) => CollectionsMarshal.AsSpan(leaf).BinarySearch(new KeyOrder(key));

    private readonly ref struct KeyOrder(ReadOnlySpan<byte> key) : IComparable<Entry>, IComparable<List<Entry>>
    {
        private readonly ReadOnlySpan<byte> _key = key;

        public int CompareTo(Entry? other) => _key.SequenceCompareTo(other!.Key);

        public int CompareTo(List<Entry>? other) => CompareTo(other![0]);
    }
}
