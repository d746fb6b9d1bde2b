using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>
/// The rows of a change that exceed <see cref="FormatRules.MaxChangeRowBytes"/>. They are stored beside the change, in parts of whole rows,
/// and a subscriber reads one part at a time. The default value stands for a change without parts.
/// </summary>
/// <param name="Count">The number of parts.</param>
/// <param name="Bytes">Their size.</param>
internal readonly record struct RowParts(int Count, long Bytes)
{
    /// <summary>Empty if there is no such part.</summary>
    public static byte[] Read(EntryStore store, long change, long index) =>
        store.Entries.TryGet(KeyOf(change, index), out var part) ? part.ToArray() : [];

    public static List<RowChange> RowsIn(ReadOnlySpan<byte> part)
    {
        var reader = new CanonicalReader(part);
        return ChangeEncoding.ReadRows(ref reader);
    }

    /// <summary>Stores one more part.</summary>
    public RowParts Add(EntryStore store, long change, ReadOnlySpan<byte> rows)
    {
        store.Put(KeyOf(change, Count), rows);
        return new RowParts(Count + 1, Bytes + rows.Length);
    }

    public List<byte[]> Read(EntryStore store, long change) => [.. Enumerable.Range(0, Count).Select(index => Read(store, change, index))];

    public void Delete(EntryStore store, long change)
    {
        for (var index = 0; index < Count; index++)
            store.Delete(KeyOf(change, index));
    }

    private static byte[] KeyOf(long change, long index) => OwnKeys.Of(OwnEntry.RowPart, change, OwnKeys.BytesOf(index));
}
