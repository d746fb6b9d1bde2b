using System.Runtime.InteropServices;

namespace HotStuff.StateMachine;

/// <summary>
/// The ids of an <see cref="EntryTable"/>, sorted by key in leaves of a few hundred. Only inserts and removals modify the leaves.
/// </summary>
internal sealed class OrderedIds(EntryTable table)
{
    private const int LeafSize = 512;

    // Further leaves are pinned, because the garbage collector would otherwise move all the leaves of a large table.
    private const int MaxMovableLeaves = 64;

    private readonly EntryTable _table = table;
    private readonly List<Leaf> _leaves = [];

    public bool IsEmpty => _leaves.Count == 0;

    public EntryCursor OpenCursor() => new Cursor(this);

    /// <summary>Some ids in key order, valid until the next change.</summary>
    /// <param name="key">The lowest key to include.</param>
    /// <param name="next">The key before which the ids end; null if they include the last one.</param>
    public ReadOnlySpan<int> From(ReadOnlySpan<byte> key, out byte[]? next)
    {
        var place = LeafOf(key);
        next = place + 1 < _leaves.Count ? _leaves[place + 1].Lowest : null;
        if (IsEmpty)
            return [];
        var leaf = _leaves[place];
        var index = key.SequenceEqual(leaf.Lowest) ? 0 : Find(leaf, key);
        return leaf.Ids[(index >= 0 ? index : ~index)..];
    }

    /// <summary>The key must be absent.</summary>
    public void Add(int id, ReadOnlySpan<byte> key)
    {
        if (_leaves.Count == 0)
            _leaves.Add(new Leaf(new int[4]) { Lowest = [] });
        // Fast path for appends, because snapshots are restored in key order.
        var isLast = _leaves[^1].Ids is not [.., var last] || key.SequenceCompareTo(_table[last].Key) > 0;
        var place = isLast ? _leaves.Count - 1 : LeafOf(key);
        var leaf = _leaves[place];
        var index = isLast ? leaf.Count : ~Find(leaf, key);
        if (leaf.Count == LeafSize)
        {
            // Sequential inserts fill each leaf completely.
            var kept = isLast ? LeafSize : LeafSize / 2;
            var ids = GC.AllocateUninitializedArray<int>(LeafSize, pinned: _leaves.Count > MaxMovableLeaves);
            var next = new Leaf(ids) { Lowest = (isLast ? key : _table[leaf.Ids[kept]].Key).ToArray() };
            next.Insert(0, leaf.Ids[kept..]);
            leaf.Count = kept;
            _leaves.Insert(place + 1, next);
            if (index > kept || isLast)
                (leaf, index) = (next, index - kept);
        }

        leaf.Insert(index, [id]);
    }

    /// <summary>The key must be present.</summary>
    public void Remove(ReadOnlySpan<byte> key)
    {
        var place = LeafOf(key);
        var leaf = _leaves[place];
        var index = Find(leaf, key);
        leaf.Ids[(index + 1)..].CopyTo(leaf.Ids[index..]);
        if (--leaf.Count == 0)
        {
            _leaves.RemoveAt(place);
            _leaves.FirstOrDefault()?.Lowest = [];
        }
        else if (place + 1 < _leaves.Count && leaf.Count + _leaves[place + 1].Count <= LeafSize / 2)
        {
            leaf.Insert(leaf.Count, _leaves[place + 1].Ids);
            _leaves.RemoveAt(place + 1);
        }
    }

    /// <summary>The last leaf starting at or before the key.</summary>
    private int LeafOf(ReadOnlySpan<byte> key)
    {
        var place = CollectionsMarshal.AsSpan(_leaves).BinarySearch(new KeyOrder(_table, key));
        return place >= 0 ? place : Math.Max(~place - 1, 0);
    }

    /// <summary>The key's index, or the complement of its insertion point.</summary>
    private int Find(Leaf leaf, ReadOnlySpan<byte> key) => leaf.Ids.BinarySearch(new KeyOrder(_table, key));

    private sealed class Leaf(int[] ids)
    {
        private int[] _ids = ids;

        /// <summary>
        /// A lower bound of this leaf's keys that is above all keys of the preceding leaves. Keeping a copy here saves a search many cache
        /// misses.
        /// </summary>
        public required byte[] Lowest { get; set; }

        public int Count { get; set; }

        public Span<int> Ids => _ids.AsSpan(0, Count);

        public void Insert(int index, ReadOnlySpan<int> more)
        {
            if (Count + more.Length > _ids.Length)
                Array.Resize(ref _ids, Math.Max(2 * _ids.Length, Count + more.Length));
            Ids[index..].CopyTo(_ids.AsSpan(index + more.Length));
            more.CopyTo(_ids.AsSpan(index));
            Count += more.Length;
        }
    }

    private readonly ref struct KeyOrder(EntryTable table, ReadOnlySpan<byte> key) : IComparable<int>, IComparable<Leaf>
    {
        private readonly ReadOnlySpan<byte> _key = key;

        public int CompareTo(int other) => _key.SequenceCompareTo(table[other].Key);

        public int CompareTo(Leaf? other) => _key.SequenceCompareTo(other!.Lowest);
    }

    private sealed class Cursor(OrderedIds order) : EntryCursor
    {
        private int _leaf = int.MaxValue;
        private int _index;
        private byte[]? _limit;

        // Null unless the cursor moves down.
        private byte[]? _lowest;

        public override bool IsValid => _leaf < order._leaves.Count;

        public override ReadOnlySpan<byte> Key => order._table[Id].Key;

        public override ReadOnlySpan<byte> Value => order._table[Id].Value;

        public override bool IsRemoval => order._table[Id].IsRemoval;

        private int Id => order._leaves[_leaf].Ids[_index];

        public override void Seek(ReadOnlySpan<byte> key, byte[]? limit = null)
        {
            _limit = limit;
            _lowest = null;
            _leaf = order.LeafOf(key);
            if (IsValid)
                MoveTo(CountBelow(key));
        }

        public override void SeekDown(ReadOnlySpan<byte> key, byte[] lowest)
        {
            _lowest = lowest;
            _leaf = order.LeafOf(key);
            if (IsValid)
                MoveDownTo(CountBelow(key) - 1);
        }

        public override void Next()
        {
            if (_lowest is null)
                MoveTo(_index + 1);
            else
                MoveDownTo(_index - 1);
        }

        public override void Dispose()
        {
        }

        private int CountBelow(ReadOnlySpan<byte> key)
        {
            var index = order.Find(order._leaves[_leaf], key);
            return index >= 0 ? index : ~index;
        }

        private void MoveDownTo(int index)
        {
            _index = index;
            if (index < 0 && _leaf > 0)
            {
                _leaf--;
                _index = order._leaves[_leaf].Count - 1;
            }

            if (_index < 0 || Key.SequenceCompareTo(_lowest) < 0)
                _leaf = int.MaxValue;
        }

        private void MoveTo(int index)
        {
            _index = index;
            if (index >= order._leaves[_leaf].Count)
            {
                _leaf++;
                _index = 0;
            }

            if (_limit is not null && IsValid && Key.SequenceCompareTo(_limit) >= 0)
                _leaf = int.MaxValue;
        }
    }
}
