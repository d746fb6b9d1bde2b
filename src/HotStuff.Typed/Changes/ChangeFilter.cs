namespace HotStuff.Typed;

/// <summary>The part of the change feed that one client may see. <see cref="TypedStateMachine.ChangeFilterFor"/> returns it.</summary>
/// <param name="change">Whether the client sees a change. If not, it gets one that <see cref="Change.IsHidden"/>.</param>
/// <param name="row">Whether the client sees a row of a change that it sees. Other rows are left out.</param>
public sealed class ChangeFilter(Func<Change, bool> change, Func<RowChange, bool> row)
{
    private readonly Func<Change, bool> _change = change ?? throw new ArgumentNullException(nameof(change));
    private readonly Func<RowChange, bool> _row = row ?? throw new ArgumentNullException(nameof(row));

    /// <summary>Stands in where rules restrict reads, but do not say what the feed may show. The client is denied.</summary>
    internal static ChangeFilter Missing { get; } = new(_ => false, _ => false);

    /// <summary>Returns the bytes that the client gets in place of a stored change.</summary>
    internal byte[] Apply(Change read, byte[] stored) =>
        _change(read) ? ChangeEncoding.WithRowsWhere(stored, read, _row) : ChangeEncoding.Hidden(stored);

    /// <summary>Returns the rows that the client gets of one of a change's <see cref="RowParts"/>; null if the change is hidden.</summary>
    internal List<RowChange>? Apply(Change read, List<RowChange> part) => _change(read) ? [.. part.Where(_row)] : null;
}
