using Entry = System.Collections.Generic.KeyValuePair<byte[], byte[]>;

namespace HotStuff.Typed;

/// <summary>A table or an index, as its ranges read it.</summary>
/// <param name="State">The state machine's state.</param>
/// <param name="Store">The entries.</param>
/// <param name="Order">The format of the key that orders the entries.</param>
/// <param name="Find">Returns the stored row for an entry of the range.</param>
/// <param name="Parse">Deserializes a stored row.</param>
internal sealed record RowSource<TKey, TRow>(
    MachineState State, CommandStore Store, KeyFormat Order, Func<Entry, Entry> Find, Func<Entry, KeyValuePair<TKey, TRow>> Parse)
{
    /// <summary>Null unless several entries can lead to the same row.</summary>
    public ManyKeys<TRow>? Many { get; init; }

    public IEnumerable<Entry> Scan(EntryRange range) => State.Budget.SpendOn(range.Scan(Store));
}

/// <summary>An index with several keys for each row.</summary>
/// <param name="Index">The index.</param>
/// <param name="EntriesOf">Returns all entries of a row, given its stored and its deserialized form.</param>
internal sealed record ManyKeys<TRow>(StoredIndex Index, Func<Entry, TRow, List<byte[]>> EntriesOf);
