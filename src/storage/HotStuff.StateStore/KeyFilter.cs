namespace HotStuff.StateStore;

/// <summary>
/// A Bloom filter of a state's keys, of a fixed size. RocksDB has filters too, but asking them takes a third as long as all else that a
/// replica does for a put. Not thread-safe.
/// </summary>
/// <remarks>It learns the existing keys in steps. It never forgets one, so it helps less and less beyond 16 million keys.</remarks>
internal sealed class KeyFilter
{
    private const int WordBits = 21;
    private const int MaxScannedKeys = 8 << WordBits;

    // All bits of a key are in one word, so a lookup misses the CPU's cache only once.
    private readonly ulong[] _words = new ulong[1 << WordBits];

    // The filter has all keys below this one; null if it has all keys.
    private byte[]? _unscanned = [];
    private int _scanned;

    /// <summary>Call it for each key that is written after the filter was created.</summary>
    public void Add(ReadOnlySpan<byte> key)
    {
        var (word, bits) = PlaceOf(key);
        _words[word] |= bits;
    }

    public bool RulesOut(ReadOnlySpan<byte> key)
    {
        var (word, bits) = PlaceOf(key);
        return (_words[word] & bits) != bits && (_unscanned is null || key.SequenceCompareTo(_unscanned) < 0);
    }

    /// <summary>Adds the next existing keys, and reads about the given number of bytes for that.</summary>
    public void Scan(IEntrySource entries, long bytes)
    {
        if (_unscanned is null || _scanned >= MaxScannedKeys)
            return;
        using var entry = entries.OpenCursor();
        for (entry.Seek(_unscanned); entry.IsValid && bytes > 0; entry.Next())
        {
            Add(entry.Key);
            _scanned++;
            bytes -= StorageLedger.EntryBytes + entry.Key.Length + entry.Value.Length;
        }

        _unscanned = entry.IsValid ? entry.Key.ToArray() : null;
    }

    // A deliberate collision only costs a read of the database.
    private static (int Word, ulong Bits) PlaceOf(ReadOnlySpan<byte> key)
    {
        var hash = unchecked(Checksum.Append(0, key) * 0x9e3779b97f4a7c15);
        return ((int)(hash >> (64 - WordBits)), BitAt(19) | BitAt(25) | BitAt(31) | BitAt(37));

        ulong BitAt(int shift) => 1UL << (int)((hash >> shift) & 63);
    }
}
