namespace HotStuff.StateStore;

/// <summary>A Bloom filter of the hashes of all keys in a range. Not thread-safe.</summary>
internal sealed class RangeFilter
{
    // A full filter lets about 6% of the absent keys pass, and a half-full one 1%.
    private const int KeysPerWord = 10;
    private const int MinWords = 128;
    private const int OverheadBytes = 128;

    // All bits of a key are in one word, so a lookup misses the CPU's cache only once.
    private readonly ulong[] _words;
    private int _keys;

    public RangeFilter(PrefixRange range, List<uint> hashes, int capacity)
    {
        Range = range;
        _words = new ulong[Math.Max(MinWords, capacity / KeysPerWord)];
        foreach (var hash in hashes)
            Add(hash);
    }

    public PrefixRange Range { get; }

    public int Bytes => OverheadBytes + Range.Start.Length + Range.End.Length + (sizeof(ulong) * _words.Length);

    public bool IsFull => _keys > KeysPerWord * _words.Length;

    /// <summary>Becomes true whenever the filter rules out a key.</summary>
    public bool WasUseful { get; set; } = true;

    public void Add(uint hash)
    {
        var (word, bits) = PlaceOf(hash);
        if ((_words[word] & bits) != bits)
            _keys++;
        _words[word] |= bits;
    }

    public bool RulesOut(uint hash)
    {
        var (word, bits) = PlaceOf(hash);
        var isAbsent = (_words[word] & bits) != bits;
        WasUseful |= isAbsent;
        return isAbsent;
    }

    private (int Word, ulong Bits) PlaceOf(uint hash)
    {
        var mixed = unchecked(hash * 0x9e3779b97f4a7c15);
        return ((int)(((mixed >> 32) * (ulong)_words.Length) >> 32), BitAt(8) | BitAt(14) | BitAt(20) | BitAt(26));

        ulong BitAt(int shift) => 1UL << (int)((mixed >> shift) & 63);
    }
}
