namespace HotStuff.StateMachine;

/// <summary>
/// Entries sorted by key in leaves of a few hundred, for sequential access at 11 bytes of overhead per key (a tree takes 48). Must not
/// change during enumeration.
/// </summary>
internal sealed class OrderedEntries
{
    private const int LeafSize = 512;

    private readonly List<Leaf> _leaves = [];

    /// <summary>Enumerates from a key; from the first if it is empty.</summary>
    public IEnumerable<Entry> From(ReadOnlySpan<byte> start, bool isExclusive = false)
    {
        if (_leaves.Count == 0)
            return [];
        var leaf = LeafOf(start);
        var index = _leaves[leaf].Find(start);
        return Enumerate(leaf, index < 0 ? ~index : isExclusive ? index + 1 : index);
    }

    public bool Contains(ReadOnlySpan<byte> key) => _leaves.Count > 0 && _leaves[LeafOf(key)].Find(key) >= 0;

    /// <summary>The key must be absent.</summary>
    public void Add(Entry entry)
    {
        if (_leaves.Count == 0)
            _leaves.Add(new Leaf());
        var place = LeafOf(entry.Key);
        var leaf = _leaves[place];
        var index = ~leaf.Find(entry.Key);
        if (leaf.Count == LeafSize)
        {
            // Sequential inserts fill each leaf completely.
            var kept = place == _leaves.Count - 1 && index == LeafSize ? LeafSize : LeafSize / 2;
            var next = leaf.Split(kept);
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
        leaf.Remove(leaf.Find(key));
        if (leaf.Count == 0)
            _leaves.RemoveAt(place);
        else if (place + 1 < _leaves.Count && leaf.Count + _leaves[place + 1].Count <= LeafSize / 2)
            Join(place);
    }

    private void Join(int place)
    {
        _leaves[place].Append(_leaves[place + 1]);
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
        var (low, high) = (0, _leaves.Count - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (_leaves[middle][0].Key.AsSpan().SequenceCompareTo(key) <= 0)
                low = middle;
            else
                high = middle - 1;
        }

        return low;
    }

    private sealed class Leaf
    {
        private readonly Entry[] _entries = new Entry[LeafSize];

        public int Count { get; private set; }

        public Entry this[int index] => _entries[index];

        /// <summary>The key's index, or the complement of its insertion point.</summary>
        public int Find(ReadOnlySpan<byte> key)
        {
            var (low, high) = (0, Count - 1);
            while (low <= high)
            {
                var middle = (low + high) / 2;
                var order = _entries[middle].Key.AsSpan().SequenceCompareTo(key);
                if (order == 0)
                    return middle;
                if (order < 0)
                    low = middle + 1;
                else
                    high = middle - 1;
            }

            return ~low;
        }

        public void Insert(int index, Entry entry)
        {
            Array.Copy(_entries, index, _entries, index + 1, Count - index);
            _entries[index] = entry;
            Count++;
        }

        public void Remove(int index)
        {
            Count--;
            Array.Copy(_entries, index + 1, _entries, index, Count - index);
            _entries[Count] = null!;
        }

        public Leaf Split(int kept)
        {
            var next = new Leaf { Count = Count - kept };
            Array.Copy(_entries, kept, next._entries, 0, next.Count);
            Array.Clear(_entries, kept, next.Count);
            Count = kept;
            return next;
        }

        public void Append(Leaf next)
        {
            Array.Copy(next._entries, 0, _entries, Count, next.Count);
            Count += next.Count;
        }
    }
}
