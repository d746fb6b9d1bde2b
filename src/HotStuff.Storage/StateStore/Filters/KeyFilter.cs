using System.Runtime.InteropServices;

namespace HotStuff.StateStore;

/// <summary>
/// Bloom filters for the key ranges in which commands look up absent keys. RocksDB has filters too, but asking those of all its levels
/// takes many times as long. Not thread-safe.
/// </summary>
/// <remarks>
/// A full filter is dropped, and later lookups build new ones for its range. So the filters grow with the state, and forget deleted keys.
/// </remarks>
/// <param name="database">The entries as of the last write batch.</param>
/// <param name="overlays">The later changes, whenever it is enumerated.</param>
/// <param name="tryReserve">Sets the memory of all filters; false if they may not take more.</param>
internal sealed class KeyFilter(IEntryDatabase database, IEnumerable<EntryTable> overlays, Func<long, bool> tryReserve)
{
    // Commands wait while a range is scanned.
    private const int MaxRangeBytes = 1024 * 1024;

    // Each miss pays for a part of a scan that takes about as long as the miss itself. An entry counts as this many more bytes.
    private const int ScannedBytesPerMiss = 16 * 1024;
    private const int EntryWeight = 512;
    private const int MinMissesPerScan = 64;

    // While the filters are this small, they start emptier, so that they are rebuilt less often.
    private const int SmallBytes = 8 * 1024 * 1024;

    // In key order, without overlaps.
    private readonly List<RangeFilter> _filters = [];
    private readonly List<uint> _hashes = [];
    private long _bytes;
    private long _missesUntilScan = MinMissesPerScan;
    private int _nextToEvict;

    /// <summary>Call it for each key that is written.</summary>
    public void Add(ReadOnlySpan<byte> key)
    {
        var index = IndexOf(key);
        if (index < 0)
            return;
        _filters[index].Add(HashOf(key));
        if (_filters[index].IsFull)
            RemoveAt(index);
    }

    /// <summary>Like <see cref="IEntryDatabase.Read"/>, for a key that is in no overlay. It may scan the keys around that one.</summary>
    public int Read(ReadOnlySpan<byte> key, ref byte[] buffer)
    {
        var index = IndexOf(key);
        if (index >= 0 && _filters[index].RulesOut(HashOf(key)))
            return -1;
        var length = database.Read(key, ref buffer);
        if (length < 0 && index < 0 && --_missesUntilScan == 0)
            Cover(key);
        return length;
    }

    // A deliberate collision only costs a read of the database.
    private static uint HashOf(ReadOnlySpan<byte> key) => Checksum.Append(0, key);

    private void Cover(ReadOnlySpan<byte> key)
    {
        _missesUntilScan = MinMissesPerScan;
        if (!tryReserve(_bytes))
            EvictIfUnused();
        else if (WidestRangeAround(key) is { } range)
            Build(range);
    }

    private int IndexOf(ReadOnlySpan<byte> key) => CollectionsMarshal.AsSpan(_filters).BinarySearch(new KeyOrder(key));

    // The database's estimate includes tombstones, so it bounds the scan.
    private PrefixRange? WidestRangeAround(ReadOnlySpan<byte> key)
    {
        PrefixRange? widest = null;
        for (var (low, high) = (0, 8 * Math.Min(key.Length, IStateStore.MaxKeyBytes)); low <= high;)
        {
            var bits = (low + high) / 2;
            var range = PrefixRange.Of(key, bits);
            if (database.BytesBetween(range.Start, range.End) <= MaxRangeBytes)
                (widest, high) = (range, bits - 1);
            else
                low = bits + 1;
        }

        return widest;
    }

    private void Build(PrefixRange range)
    {
        _hashes.Clear();
        Scan(database.OpenPass(CancellationToken.None), range);
        foreach (var overlay in overlays)
            Scan(overlay.OpenLiveCursor(), range);
        var filter = new RangeFilter(range, _hashes, capacity: _hashes.Count * (_bytes < SmallBytes ? 5 : 2));

        // Ranges of prefixes overlap only if one contains the other, and no filter contains the key that was missed.
        var index = IndexOf(range.Start);
        index = index >= 0 ? index : ~index;
        while (index < _filters.Count && range.Locate(_filters[index].Range.Start) == 0)
            RemoveAt(index);
        _filters.Insert(index, filter);
        _bytes += filter.Bytes;
    }

    private void Scan(EntryCursor cursor, PrefixRange range)
    {
        using var entry = cursor;
        var bytes = 0L;
        for (entry.Seek(range.Start, range.End); entry.IsValid; entry.Next())
        {
            _hashes.Add(HashOf(entry.Key));
            bytes += EntryWeight + entry.Key.Length + entry.Value.Length;
        }

        _missesUntilScan += bytes / ScannedBytesPerMiss;
    }

    // Replacing one useful filter with another would only add scans.
    private void EvictIfUnused()
    {
        _nextToEvict = (_nextToEvict + 1) % _filters.Count;
        if (_filters[_nextToEvict].WasUseful)
            _filters[_nextToEvict].WasUseful = false;
        else
            RemoveAt(_nextToEvict);
    }

    private void RemoveAt(int index)
    {
        _bytes -= _filters[index].Bytes;
        _filters.RemoveAt(index);
    }

    private readonly ref struct KeyOrder(ReadOnlySpan<byte> key) : IComparable<RangeFilter>
    {
        private readonly ReadOnlySpan<byte> _key = key;

        public int CompareTo(RangeFilter? other) => other!.Range.Locate(_key);
    }
}
