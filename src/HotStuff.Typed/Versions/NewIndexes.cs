namespace HotStuff.Typed;

/// <summary>
/// Builds the indexes that the next version adds to existing tables. They end up as if they had been built in its first block.
/// </summary>
internal sealed class NewIndexes(Declarations declarations, MachineState state)
{
    private readonly int _version = state.Clock.Version + 1;

    // Ordered by name, because the programs of two replicas may declare their fields in different orders.
    private IEnumerable<ITable> Tables => declarations.Tables
        .Where(declared => declared.Since < _version && declared.Table.Indexes.Any(IsNew))
        .Select(declared => declared.Table)
        .OrderBy(table => table.Name, StringComparer.Ordinal);

    /// <summary>The passes that index the existing rows.</summary>
    public List<TableMigration> Passes() =>
        [.. Tables.Select(table => new TableMigration(table, (key, row) => Update(table, key, before: null, row)))];

    /// <summary>Indexes what a command of the previous version is about to commit. That version has no reason to refuse a row.</summary>
    public void FollowCommand()
    {
        var growth = 0L;
        foreach (var table in Tables)
        {
            foreach (var key in ChangedKeysOf(table))
            {
                var (before, after) = (state.Store.Entries.TryGet(key, out var stored) ? stored.ToArray() : null, state.Tables.Find(key));
                // Another replica's program may skip a write that changes nothing.
                if (before.AsSpan().SequenceEqual(after))
                    continue;
                var ofEntries = Update(table, key, before, after);
                growth += Math.Max(0, ofEntries + RowWalk.WeightOf(key, after) - RowWalk.WeightOf(key, before));
            }
        }

        if (growth > 0)
            new RowWalk(state).Extend(growth);
    }

    private bool IsNew(StoredIndex index) => index.Declaration.Since == _version;

    private List<byte[]> ChangedKeysOf(ITable table)
    {
        var keys = new List<byte[]>();
        using var change = state.Tables.OpenChanges()!;
        for (change.Seek(table.Prefix, table.CountKey); change.IsValid; change.Next())
            keys.Add(change.Key.ToArray());
        return keys;
    }

    /// <summary>Returns the sum of <see cref="IndexUpdate.Growth"/>.</summary>
    private long Update(ITable table, byte[] key, byte[]? before, byte[]? after)
    {
        var (old, row) = (table.ReadableRowIn(_version, before), table.ReadableRowIn(_version, after));
        Note(UnmigratedRows.Read, UnmigratedRows.IsUnreadable(after, row));
        var growth = 0L;
        foreach (var index in table.Indexes.Where(IsNew))
        {
            var update = index.PlanUnchecked(state, key.AsSpan(table.Prefix.Length), old, row, out var isLeftOut);
            update.WriteTo(state);
            growth += update.Growth;
            Note(UnmigratedRows.StepOf(index), isLeftOut);
        }

        return growth;

        void Note(string step, bool hasFailed)
        {
            if (hasFailed)
                state.Format.SkippedRowsOf(_version)?.Add(key, step);
            else if (before is not null)
                state.Format.SkippedRowsOf(_version)?.Remove(key, step);
        }
    }
}
