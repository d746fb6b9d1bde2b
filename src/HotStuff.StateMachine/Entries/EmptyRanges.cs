using System.Runtime.InteropServices;

namespace HotStuff.StateMachine;

/// <summary>
/// A bounded cache of key ranges in which a <see cref="SkippingCursor"/> has found only deleted keys. It affects the cost of a scan, never
/// its result, so replicas need not agree on it.
/// </summary>
internal sealed class EmptyRanges
{
    /// <summary>Beyond this many, the least recently used range is forgotten.</summary>
    public const int MaxRanges = 1024;

    // New keys split a range into at most this many pieces at a time. Otherwise a bulk insert would add a range for each key.
    private const int MaxPieces = 8;

    // Truncating a longer bound to this length does not change which keys are below it.
    private const int MaxBoundBytes = IStateStore.MaxKeyBytes + 1;

    private static readonly byte[] AboveAllKeys = [.. Enumerable.Repeat(byte.MaxValue, MaxBoundBytes)];

    // In key order. Ranges neither overlap nor touch.
    private List<KeyRange> _ranges = [];
    private long _uses;

    public int Count => _ranges.Count;

    /// <summary>The range that contains the key, or else the next one; null if there is neither.</summary>
    public KeyRange? FindFrom(ReadOnlySpan<byte> key)
    {
        var index = IndexOfEnd(key);
        index = index >= 0 ? index + 1 : ~index;
        return index < _ranges.Count ? _ranges[index] : null;
    }

    /// <summary>The last range that starts below the key; null if there is none.</summary>
    public KeyRange? FindBelow(ReadOnlySpan<byte> key)
    {
        var index = IndexOfEnd(key);
        index = index >= 0 ? index : ~index;
        if (index < _ranges.Count && key.SequenceCompareTo(_ranges[index].Start) > 0)
            return _ranges[index];
        return index > 0 ? _ranges[index - 1] : null;
    }

    public void MarkUsed(KeyRange range) => range.LastUse = ++_uses;

    /// <summary>Adds a range, and merges it with those that it touches. An empty end means no upper bound.</summary>
    public void Add(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        start = Truncate(start);
        end = end.IsEmpty ? AboveAllKeys : Truncate(end);
        if (start.SequenceCompareTo(end) >= 0)
            return;
        var index = IndexOfEnd(start);
        index = index >= 0 ? index : ~index;
        var merged = 0;
        foreach (var other in CollectionsMarshal.AsSpan(_ranges)[index..])
        {
            if (end.SequenceCompareTo(other.Start) < 0)
                break;
            if (start.SequenceCompareTo(other.Start) > 0)
                start = other.Start;
            if (end.SequenceCompareTo(other.End) < 0)
                end = other.End;
            merged++;
        }

        _ranges.RemoveRange(index, merged);
        _ranges.Insert(index, new KeyRange(start.ToArray(), end.ToArray()) { LastUse = ++_uses });
        if (_ranges.Count > MaxRanges)
            _ranges.Remove(_ranges.MinBy(range => range.LastUse)!);
    }

    /// <summary>Cuts the keys that have a value in the table out of the ranges.</summary>
    public void Exclude(EntryTable table)
    {
        var pieces = new List<KeyRange>();
        using var entry = table.OpenLiveCursor();
        foreach (var range in _ranges)
        {
            var start = range.Start;
            var count = 0;
            for (entry.Seek(range.Start, range.End); entry.IsValid; entry.Next())
            {
                if (++count < MaxPieces)
                    Keep(range, start, entry.Key.ToArray());
                start = [.. entry.Key, 0];
            }

            Keep(range, start, range.End);
        }

        if (pieces.Count > MaxRanges)
        {
            var recent = pieces.OrderByDescending(piece => piece.LastUse).Take(MaxRanges).ToHashSet();
            pieces.RemoveAll(piece => !recent.Contains(piece));
        }

        _ranges = pieces;

        void Keep(KeyRange whole, byte[] start, byte[] end)
        {
            if (start.AsSpan().SequenceCompareTo(end) < 0)
                pieces.Add(new KeyRange(start, end) { LastUse = whole.LastUse });
        }
    }

    private static ReadOnlySpan<byte> Truncate(ReadOnlySpan<byte> bound) => bound[..Math.Min(bound.Length, MaxBoundBytes)];

    /// <summary>The index of the range that ends at the key, or the complement of the index of the first range that ends later.</summary>
    private int IndexOfEnd(ReadOnlySpan<byte> key) => CollectionsMarshal.AsSpan(_ranges).BinarySearch(new EndOrder(key));

    /// <summary>The keys from <see cref="Start"/> (inclusive) to <see cref="End"/> (exclusive).</summary>
    public sealed class KeyRange(byte[] start, byte[] end)
    {
        public byte[] Start => start;

        public byte[] End => end;

        public long LastUse { get; set; }
    }

    private readonly ref struct EndOrder(ReadOnlySpan<byte> key) : IComparable<KeyRange>
    {
        private readonly ReadOnlySpan<byte> _key = key;

        public int CompareTo(KeyRange? other) => _key.SequenceCompareTo(other!.End);
    }
}
