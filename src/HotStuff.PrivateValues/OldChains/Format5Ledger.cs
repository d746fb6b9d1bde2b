namespace HotStuff.PrivateValues;

/// <summary>
/// Private values in typed format 5. Readers get a value when it is registered, any mention in a command keeps it, and timers erase it.
/// </summary>
internal sealed class Format5Ledger(TypedStateMachine machine, Func<int, ReaderShare> shareIn) : ValueLedger(machine, shareIn), IRuleValues
{
    public void Admit(object command, ReadOnlySpan<byte> json)
    {
        var contained = ContainedValues.Of(command);
        var kept = contained.Count == 0 ? null : new HashSet<Guid>();
        foreach (var (found, isInDocument) in contained)
        {
            if ((isInDocument ? Identify(found) : found) is not { } value)
                continue;
            Keep(Refusals.RequireOwn(value, State.Caller, Find));
            kept!.Add(value.Id);
        }

        foreach (var id in MentionedIds.In(json))
        {
            if (kept?.Contains(id) is true || State.Caller is not { } caller)
                continue;
            State.Budget.Spend();
            if (Find(caller.Owner, id) is { IsErased: false } row)
                Keep(row);
        }
    }

    public ValueRow? Find(PrivateValue value)
    {
        State.Budget.Spend();
        return Find(value.Sender, value.Id) is { } row && row.ToValue() == value ? row : null;
    }

    public override void RunTimer(string sender, Guid pack)
    {
        Timers.Forget(sender, pack);
        var next = ValueRow.Never;
        foreach (var row in RowsOfPack(sender, pack).ToList())
        {
            if (row.Due > Now)
                next = Math.Min(next, row.Due);
            else
                Replace(row, row.IsErased ? null : Settle(row.Erased()));
        }

        Timers.WakeBy(sender, pack, next);
    }

    protected override bool IsDue(long time) => false;

    protected override ValueRow? Settle(ValueRow row) => row switch
    {
        { Origin: null } => row.Moved(HolderState.Named, HolderState.Awaiting) with { Stage = Stage.Untracked },
        { IsErased: false } => row,
        { Origin.IsErased: false } => row with { Due = Now + ErasedMilliseconds },
        _ when row.Has(HolderState.Erasing) => row,
        _ => row.Request.Length == 0 ? null : row with { Due = Math.Min(row.Due, Now + UnusedMilliseconds) },
    };

    // An erasure writes the entries of a holder that is erasing already, and they count towards the room of its block.
    protected override bool IsMoved(ValueRow? before, ValueRow? after, int holder) =>
        base.IsMoved(before, after, holder)
        || (before is { IsErased: false } && after is { IsErased: true } && after.Holders[holder].State == HolderState.Erasing);

    protected override void Replace(ValueRow row, ValueRow? after)
    {
        base.Replace(row, after);
        if (after is not null)
            Timers.WakeBy(row.Sender, Ids.PackOf(row.Id), after.Due);
    }

    private void Keep(ValueRow row)
    {
        if (row.Due != row.EraseAt)
            Save(row with { Due = row.EraseAt });
    }

    /// <summary>The value that a part of a document names; null if it names none that exists.</summary>
    private PrivateValue? Identify(PrivateValue named)
    {
        State.Budget.Spend();
        return Find(named.Sender, named.Id) is { IsErased: false } row && row.ToValue() is var value && value.Commitment == named.Commitment
            ? value
            : null;
    }
}
