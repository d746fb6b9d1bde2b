using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace HotStuff.Typed;

/// <summary>
/// Rows of a table, in the order of their keys or of an index. Rows with the same index key are in the order of their own keys. The methods
/// return a new range, and rows are read only when a range is enumerated.
/// </summary>
/// <remarks>
/// Bounds refer to the ascending order, also in a descending range. No index has the rows whose key is null, so a bound that is null ends
/// the request with <see cref="RefusalKind.NotUnderstood"/>.
/// </remarks>
/// <typeparam name="TOrder">The type of the key that orders the rows: the table's key, or the index key.</typeparam>
/// <typeparam name="TKey">The type of the table's key.</typeparam>
/// <typeparam name="TRow">The type of the table's rows.</typeparam>
[SuppressMessage("Naming", "CA1710:Identifiers should have correct suffix", Justification = "Range is the usual term.")]
public sealed class TableRange<TOrder, TKey, TRow> : IEnumerable<KeyValuePair<TKey, TRow>>
{
    private const int MaxPageSize = 1000;

    private readonly RowSource<TKey, TRow> _source;
    private readonly EntryRange _entries;
    private readonly Func<TKey, TRow, bool>? _filter;

    internal TableRange(RowSource<TKey, TRow> source, EntryRange entries, Func<TKey, TRow, bool>? filter = null) =>
        (_source, _entries, _filter) = (source, entries, filter);

    private bool HasRowAtEachEntry => _filter is null && _source.Many is null;

    /// <summary>The rows with exactly this key.</summary>
    public TableRange<TOrder, TKey, TRow> EqualTo(TOrder key) => With(_entries.StartingWith(BytesOf(key)));

    /// <summary>The rows at or above a key.</summary>
    public TableRange<TOrder, TKey, TRow> From(TOrder first) => With(_entries.From(BytesOf(first)));

    /// <summary>The rows below a key.</summary>
    public TableRange<TOrder, TKey, TRow> Before(TOrder limit) => With(_entries.Before(BytesOf(limit)));

    /// <summary>The rows from one key (inclusive) to another (exclusive).</summary>
    public TableRange<TOrder, TKey, TRow> Between(TOrder first, TOrder limit) => From(first).Before(limit);

    /// <summary>The rows whose key has the given first part. The key must be a tuple or a record.</summary>
    /// <exception cref="InvalidOperationException">This is the range's second <c>Within</c>. Pass all parts to one call.</exception>
    public TableRange<TOrder, TKey, TRow> Within<TFirst>(TFirst first)
        where TFirst : notnull => StartingWith([first]);

    /// <summary>The rows whose key starts with the given parts. The key must be a tuple or a record.</summary>
    /// <exception cref="ArgumentException">The key has fewer parts, or parts of other types.</exception>
    public TableRange<TOrder, TKey, TRow> Within(object first, object second, params object[] rest) =>
        StartingWith([first, second, .. rest ?? throw new NullBoundException()]);

    /// <summary>The same rows, starting with the highest key.</summary>
    public TableRange<TOrder, TKey, TRow> Descending() => With(_entries with { IsDescending = true });

    /// <summary>The rows that meet a condition. Unlike LINQ's <c>Where</c>, it returns a range, which can be read in pages.</summary>
    /// <remarks>
    /// A page ends once it has used half of the request's remaining table operations, so it can be short or empty although more rows
    /// follow. Before typed format 6, its cursor then shows the keys of a row that the condition may have rejected.
    /// </remarks>
    public TableRange<TOrder, TKey, TRow> Filter(Func<TKey, TRow, bool> condition)
    {
        ArgumentNullException.ThrowIfNull(condition);
        return new(_source, _entries, _filter is { } earlier ? (key, row) => earlier(key, row) && condition(key, row) : condition);
    }

    /// <summary>Reads one page of rows. An invalid size or cursor ends the request with <see cref="RefusalKind.NotUnderstood"/>.</summary>
    /// <param name="size">The maximum number of rows, from 1 to 1,000. A page ends earlier if its rows would exceed 4 MiB.</param>
    /// <param name="cursor">The <see cref="TablePage{TItem}.Next"/> of the previous page; null or empty for the first page.</param>
    public TablePage<TRow> ToPage(int size, string? cursor) => ToPage(size, cursor, (_, row) => row);

    /// <summary>Reads one page like <see cref="ToPage(int, string)"/>, and computes an item from each key and row.</summary>
    public TablePage<TItem> ToPage<TItem>(int size, string? cursor, Func<TKey, TRow, TItem> selector)
    {
        ArgumentNullException.ThrowIfNull(selector);
        if (size is < 1 or > MaxPageSize)
            throw new CallerMistakeException(FormattableString.Invariant($"the page size is {size}; allowed: 1 to {MaxPageSize}"));
        var rest = string.IsNullOrEmpty(cursor) ? _entries : _entries.After(PageCursors.Read(_source.State, _entries, cursor));
        var (rows, last) = HasRowAtEachEntry ? ReadPage(rest, size) : SieveOf(rest).ReadPage(size);
        var next = last is null ? null : PageCursors.Write(_source.State, _entries, last);
        return new TablePage<TItem>([.. rows.Select(row => selector(row.Key, row.Value))], next);
    }

    /// <inheritdoc/>
    public IEnumerator<KeyValuePair<TKey, TRow>> GetEnumerator() => HasRowAtEachEntry
        ? _source.Scan(_entries).Select(entry => _source.Parse(_source.Find(entry))).GetEnumerator()
        : SieveOf(_entries).ReadAll().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private TableRange<TOrder, TKey, TRow> With(EntryRange entries) => new(_source, entries, _filter);

    private RowSieve<TKey, TRow> SieveOf(EntryRange rest) => new(_source, _filter, _entries, rest);

    // Stored blocks depend on the order of these reads, because it decides whether the budget or an unreadable row ends a request.
    private (List<KeyValuePair<TKey, TRow>> Rows, byte[]? Last) ReadPage(EntryRange rest, int size)
    {
        // One more entry tells whether there is a next page.
        var entries = FittingPage(_source.Scan(rest).Take(size + 1), withNext: true).ToList();
        var rows = FittingPage(entries.Take(size).Select(_source.Find), withNext: false).Select(_source.Parse).ToList();
        return (rows, entries.Count > rows.Count ? entries[rows.Count - 1].Key : null);
    }

    /// <summary>The first entry, and those that fit into a page with it.</summary>
    private IEnumerable<KeyValuePair<byte[], byte[]>> FittingPage(IEnumerable<KeyValuePair<byte[], byte[]>> entries, bool withNext)
    {
        var bytes = 0L;
        foreach (var (index, entry) in entries.Index())
        {
            bytes += entry.Key.Length + entry.Value.Length;
            var fits = index == 0 || bytes <= _source.State.Format.MaxPageBytes;
            if (fits || withNext)
                yield return entry;
            if (!fits)
                yield break;
        }
    }

    private byte[] BytesOf(TOrder key)
    {
        if (key is null || _source.Order.HasNullPart(key))
            throw new NullBoundException();
        return _source.Order.BytesOf(_entries.Prefix, key);
    }

    private TableRange<TOrder, TKey, TRow> StartingWith(object[] parts)
    {
        if (Array.Exists(parts, part => part is null))
            throw new NullBoundException();
        // It would select by the first part again, although it reads like a selection by the next one.
        if (_entries.IsWithin && !_source.State.Format.AllowsSecondWithin)
            throw new InvalidOperationException("This range has a Within already. Pass all parts to one call, as in Within(a, b).");
        return With(_entries.StartingWith(_source.Order.BytesOfLeading(_entries.Prefix, parts)) with { IsWithin = true });
    }
}
