namespace HotStuff.Typed;

/// <summary>
/// Holds the stored entries of each index against the keys that this program computes. No contract shows the code of that function, and a
/// build of 0.7.0 has left no contract at all.
/// </summary>
internal sealed class IndexCheck(Declarations declarations, MachineState state)
{
    // At each end of a table, and of an index.
    private const int Operations = 5000;

    /// <summary>Describes the first index that differs; null if there is none.</summary>
    public string? FindDifference()
    {
        state.BeginRead(caller: null, owners: null);
        using var scope = new TableScope(state, isCommand: false);
        return (
            from table in declarations.Tables.Where(one => one.Since <= state.Version).Select(one => one.Table)
            from index in table.Indexes
            where index.Declaration.Since <= state.Version
                && !(Sample(table.Prefix).All(row => HasEntries(table, index, row))
                    && Sample(index.Prefix).All(entry => HasRow(table, index, entry.Key)))
            select $"this program would misread the index {index.Declaration.Name} of {table.Name}, whose stored entries are not those "
                + $"that it computes. {StoredContract.Step}").FirstOrDefault();
    }

    /// <summary>A row with a key that is too long is in no index.</summary>
    private bool HasEntries(ITable table, StoredIndex index, KeyValuePair<byte[], byte[]> row) =>
        EntriesOf(table, index, row) is not { } entries || !entries.TrueForAll(entry => EntryStore.IsKey(entry))
        || entries.TrueForAll(entry => state.Tables.Contains(entry));

    private bool HasRow(ITable table, StoredIndex index, byte[] entry)
    {
        byte[] key;
        try
        {
            key = [.. table.Prefix, .. index.RowKeyOf(entry)];
        }
        catch (Exception exception) when (!RuleFailures.IsOfMachine(exception))
        {
            // The entry has a key of another type.
            return false;
        }

        return state.Tables.Find(key) is { } row
            && EntriesOf(table, index, new(key, row))?.Exists(own => own.SequenceEqual(entry)) != false;
    }

    private List<byte[]>? EntriesOf(ITable table, StoredIndex index, KeyValuePair<byte[], byte[]> row)
    {
        var entries = table.EntriesOf(index, row);
        state.Budget.Spend(row.Value.Length);
        state.Budget.SpendOperations(entries?.Count ?? 0);
        return entries;
    }

    private IEnumerable<KeyValuePair<byte[], byte[]>> Sample(byte[] prefix)
    {
        foreach (var range in (EntryRange[])[EntryRange.Of(prefix), EntryRange.Of(prefix) with { IsDescending = true }])
        {
            var end = state.Budget.Remaining - Operations;
            foreach (var entry in range.Scan(state.Tables).TakeWhile(_ => state.Budget.Remaining > end))
                yield return entry;
        }
    }
}
