using System.Text;
using Entry = System.Collections.Generic.KeyValuePair<byte[], byte[]>;

namespace HotStuff.Typed;

/// <summary>One pass over a range in which some entries give no row, because a filter rejects it or it has an earlier key.</summary>
/// <param name="source">The table or index.</param>
/// <param name="filter">Null accepts all rows.</param>
/// <param name="whole">The range.</param>
/// <param name="rest">The part of the range that this pass reads. Earlier pages have read the other part.</param>
internal sealed class RowSieve<TKey, TRow>(RowSource<TKey, TRow> source, Func<TKey, TRow, bool>? filter, EntryRange whole, EntryRange rest)
{
    // Half of the default budget. It also applies where there is no budget.
    private const long MaxPageOperations = 50_000;

    // With these keys, a large row is read only once, however many entries it has.
    private readonly HashSet<string> _met = new(StringComparer.Ordinal);

    public IEnumerable<KeyValuePair<TKey, TRow>> ReadAll()
    {
        foreach (var entry in source.Scan(rest))
        {
            if (RowAt(entry) is var (row, _))
                yield return row;
        }
    }

    /// <summary>Reads a page, and returns the entry that the next page follows, if there is one.</summary>
    /// <remarks>It leaves half of the remaining budget to the rules, but reads at least one entry, so that every listing ends.</remarks>
    public (List<KeyValuePair<TKey, TRow>> Rows, byte[]? Last) ReadPage(int size)
    {
        var budget = source.State.Budget;
        var reserve = budget.Remaining - Math.Min(MaxPageOperations, budget.Remaining / 2);
        var (rows, bytes) = (new List<KeyValuePair<TKey, TRow>>(), 0L);
        byte[]? lastRead = null, lastListed = null;
        foreach (var entry in source.Scan(rest))
        {
            if (rows.Count == size || (lastRead is not null && budget.Remaining <= reserve))
                return (rows, lastRead);
            lastRead = entry.Key;
            if (RowAt(entry) is not var (row, rowBytes))
                continue;
            bytes += rowBytes;
            if (lastListed is not null && bytes > source.State.Format.MaxPageBytes)
                return (rows, lastListed);
            rows.Add(row);
            lastListed = entry.Key;
        }

        return (rows, null);
    }

    private (KeyValuePair<TKey, TRow> Row, int Bytes)? RowAt(Entry entry)
    {
        var many = source.Many;
        if (many is not null && !_met.Add(Encoding.Latin1.GetString(many.Index.RowKeyOf(entry.Key))))
            return null;
        var stored = source.Find(entry);
        var row = source.Parse(stored);
        if (many is not null && !ReferenceEquals(whole, rest) && many.EntriesOf(stored, row.Value).Exists(IsOnEarlierPage))
            return null;
        return filter is null || filter(row.Key, row.Value) ? (row, stored.Key.Length + stored.Value.Length) : null;
    }

    private bool IsOnEarlierPage(byte[] entry) => whole.Contains(entry) && !rest.Contains(entry);
}
