namespace HotStuff.Typed;

/// <summary>
/// Work that a new version does for each row of a table. Create it with <see cref="Table{TKey, TRow}.ForEachRow"/>, and return it from
/// <see cref="TypedStateMachine.MigrationsTo"/>.
/// </summary>
public sealed class TableMigration
{
    internal TableMigration(ITable table, Action<byte[], byte[]> visit) => (Table, Visit) = (table, visit);

    internal ITable Table { get; }

    /// <summary>Takes a row's stored key and JSON.</summary>
    internal Action<byte[], byte[]> Visit { get; }
}
