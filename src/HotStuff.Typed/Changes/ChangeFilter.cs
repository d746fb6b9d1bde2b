namespace HotStuff.Typed;

/// <summary>The part of the change feed that one client may see. <see cref="TypedStateMachine.ChangeFilterFor"/> returns it.</summary>
/// <param name="change">Whether the client sees a change. If not, it gets one that <see cref="Change.IsHidden"/>.</param>
/// <param name="row">Whether the client sees a row of a change that it sees. Other rows are left out.</param>
public sealed class ChangeFilter(Func<Change, bool> change, Func<RowChange, bool> row)
{
    private readonly Func<Change, bool> _change = change ?? throw new ArgumentNullException(nameof(change));
    private readonly Func<RowChange, bool> _row = row ?? throw new ArgumentNullException(nameof(row));

    /// <summary>Returns the bytes that the client gets in place of a stored change.</summary>
    internal byte[] Apply(long number, byte[] stored) => ChangeEncoding.TryRead(number, stored) is { } read && _change(read)
        ? ChangeEncoding.WithRowsWhere(stored, read, _row)
        : ChangeEncoding.Hidden(stored);
}
