namespace HotStuff.Typed;

/// <summary>Entries of one table or index, and the direction in which they are read.</summary>
/// <param name="Prefix">The start of all keys of the table or index.</param>
/// <param name="First">The lower bound, inclusive.</param>
/// <param name="Limit">The upper bound, exclusive.</param>
/// <param name="IsDescending">Whether the highest key comes first.</param>
internal sealed record EntryRange(byte[] Prefix, byte[] First, byte[] Limit, bool IsDescending)
{
    /// <summary>Whether the rules have selected by leading parts of the key.</summary>
    public bool IsWithin { get; init; }

    /// <summary>Tells apart the cursors of different tables, indexes and directions.</summary>
    public byte[] Order => [.. Prefix, IsDescending ? (byte)1 : (byte)0];

    public static EntryRange Of(byte[] prefix) => new(prefix, prefix, KeyValueCommand.EndOf(prefix), IsDescending: false);

    public EntryRange From(byte[] first) => IsBelow(First, first) ? this with { First = first } : this;

    public EntryRange Before(byte[] limit) => IsBelow(limit, Limit) ? this with { Limit = limit } : this;

    public EntryRange StartingWith(byte[] start) => From(start).Before(KeyValueCommand.EndOf(start));

    public bool Contains(byte[] key) => !IsBelow(key, First) && IsBelow(key, Limit);

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(CommandStore store) =>
        IsDescending ? store.ScanDown(First, Limit) : store.Scan(First, Limit);

    /// <summary>The entries that follow a key, in the range's direction.</summary>
    public EntryRange After(byte[] key) => IsDescending ? Before(key) : From([.. key, 0]);

    private static bool IsBelow(byte[] key, byte[] other) => key.AsSpan().SequenceCompareTo(other) < 0;
}
