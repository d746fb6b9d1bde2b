namespace HotStuff.StateStore;

/// <summary>The keys that begin with the same bits: from <paramref name="Start"/> to below <paramref name="End"/>.</summary>
internal readonly record struct PrefixRange(byte[] Start, byte[] End)
{
    private static readonly byte[] AboveAllKeys = [.. Enumerable.Repeat(byte.MaxValue, IStateStore.MaxKeyBytes + 1)];

    public static PrefixRange Of(ReadOnlySpan<byte> key, int bits)
    {
        if (bits == 0)
            return new([], AboveAllKeys);
        var start = key[..((bits + 7) / 8)].ToArray();
        var freeBits = (1 << ((8 * start.Length) - bits)) - 1;
        start[^1] -= (byte)(start[^1] & freeBits);
        ReadOnlySpan<byte> highest = [.. start.AsSpan(..^1), (byte)(start[^1] | freeBits)];
        return new(start, highest.TrimEnd(byte.MaxValue) is [.. var same, var last] ? [.. same, (byte)(last + 1)] : AboveAllKeys);
    }

    /// <summary>Negative for a key below the range, 0 for a key in it, and positive for a key above it.</summary>
    public int Locate(ReadOnlySpan<byte> key) => key.SequenceCompareTo(Start) < 0 ? -1 : key.SequenceCompareTo(End) < 0 ? 0 : 1;
}
