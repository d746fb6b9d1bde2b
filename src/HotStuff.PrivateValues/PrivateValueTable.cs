namespace HotStuff.PrivateValues;

/// <summary>
/// The chain's record of all private values. Declare one read-only field of this type in a <see cref="TypedStateMachine"/>. To add it to a
/// running chain, mark the field with <see cref="SinceAttribute"/>. The chain needs authorities and typed format 5.
/// </summary>
public sealed class PrivateValueTable : IMachinePart
{
    private static readonly ReaderShare DefaultShare = new(Values: 1_000_000, Bytes: 4L << 30);

    private readonly Func<int, ReaderShare> _shareIn;
    private (MachineState State, ValueLedger Ledger)? _attached;

    /// <summary>Lets each sender make each reader hold a million values, with 4 GiB in all.</summary>
    public PrivateValueTable()
        : this(_ => DefaultShare)
    {
    }

    /// <summary>Sets how much each sender can make each reader hold.</summary>
    /// <param name="shareIn">Returns the share in a version of the rules. It must never change for a version that has been active.</param>
    public PrivateValueTable(Func<int, ReaderShare> shareIn)
    {
        ArgumentNullException.ThrowIfNull(shareIn);
        _shareIn = shareIn;
    }

    private (MachineState State, ValueLedger Ledger) Attached =>
        _attached ?? throw new InvalidOperationException($"The {nameof(PrivateValueTable)} is no field of a {nameof(TypedStateMachine)}.");

    /// <summary>Tells whether a value is erased, and which members have it.</summary>
    public PrivateValueStatus StatusOf(PrivateValue value) => ValueRow.StatusOf(Find(value));

    /// <summary>Erases a value, whoever the caller is. Its holders delete it in the background. Erasing it again does nothing.</summary>
    public void Erase(PrivateValue value)
    {
        if (Find(value) is { } row)
            Attached.Ledger.Erase(row);
    }

    object IMachinePart.Attach(TypedStateMachine machine, int since)
    {
        _attached = (machine.State, new ValueLedger(machine));
        return new ValueRules(machine.State, Attached.Ledger, _shareIn);
    }

    void IMachinePart.Admit(object command, ReadOnlySpan<byte> json)
    {
        var contained = ContainedValues.Of(command);
        var kept = contained.Count == 0 ? null : new HashSet<Guid>();
        foreach (var (found, isInDocument) in contained)
        {
            if ((isInDocument ? Identify(found) : found) is not { } value)
                continue;
            if (value.Sender != Attached.State.Caller?.Owner)
                throw Refusals.InRules(PrivateValueProblem.ValueForbidden, $"only its sender can put the value {value.Id} into a command");
            if (Find(value) is not { IsErased: false } row)
                throw Refusals.InRules(PrivateValueProblem.ValueErased, Refusals.Gone(value.Id));
            Attached.Ledger.Keep(row);
            kept!.Add(row.Id);
        }

        // The rules cannot rely on a value in a text, but it is in use.
        foreach (var id in MentionedIds.In(json))
        {
            if (kept?.Contains(id) is true || Attached.State.Caller is not { } caller)
                continue;
            Attached.State.Budget.Spend();
            if (Attached.Ledger.Find(caller.Owner, id) is { IsErased: false } row)
                Attached.Ledger.Keep(row);
        }
    }

    string IMachinePart.Describe(int version)
    {
        var (values, bytes) = _shareIn(version);
        return FormattableString.Invariant($"private values: {values} values and {bytes} bytes for each sender and reader");
    }

    /// <summary>The value that a part of a document names; null if it names none that exists.</summary>
    private PrivateValue? Identify(PrivateValue named)
    {
        Attached.State.Budget.Spend();
        return Attached.Ledger.Find(named.Sender, named.Id) is { IsErased: false } row && row.ToValue() is var value
            && value.Commitment == named.Commitment ? value : null;
    }

    private ValueRow? Find(PrivateValue value)
    {
        ArgumentNullException.ThrowIfNull(value);
        Attached.State.Budget.Spend();
        return Attached.Ledger.Find(value.Sender, value.Id) is { } row && row.ToValue() == value ? row : null;
    }
}
