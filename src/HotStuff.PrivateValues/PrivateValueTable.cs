namespace HotStuff.PrivateValues;

/// <summary>
/// The chain's record of all private values. Declare one read-only field of this type in a <see cref="TypedStateMachine"/>. To add it to a
/// running chain, mark the field with <see cref="SinceAttribute"/>. The chain needs authorities.
/// </summary>
/// <remarks>A value lives while a row of any table holds it, and reaches its readers once a command with it has succeeded.</remarks>
public sealed class PrivateValueTable : IMachinePart, Offline.IDrilledPart
{
    private static readonly ReaderShare DefaultShare = new(Values: 1_000_000, Bytes: 4L << 30);

    private readonly Func<int, ReaderShare> _shareIn;
    private (MachineState State, ValueLedger Ledger, HeldValues Held, Format5Ledger Format5)? _attached;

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

    internal ValueLedger Ledger => State.Tracker is null ? _attached!.Value.Format5 : _attached!.Value.Ledger;

    private MachineState State => _attached?.State
        ?? throw new InvalidOperationException($"The {nameof(PrivateValueTable)} is no field of a {nameof(TypedStateMachine)}.");

    private IRuleValues Values => State.Tracker is null ? _attached!.Value.Format5 : _attached!.Value.Held;

    /// <summary>Tells whether a value is erased, and which members have it.</summary>
    public PrivateValueStatus StatusOf(PrivateValue value) => ValueRow.StatusOf(Find(value));

    /// <summary>Erases a value, whoever the caller is. Its holders delete it in the background. Erasing it again does nothing.</summary>
    public void Erase(PrivateValue value)
    {
        if (Find(value) is { IsErased: false } row)
            Values.Save(row.Erased());
    }

    /// <summary>
    /// Makes a member a reader of a value, which it then fetches from any holder. This does nothing if the member is a reader already, or
    /// if the value is erased.
    /// </summary>
    /// <remarks>
    /// The command is refused if it overfills the sender's <see cref="ReaderShare"/> at that member. Other callers may fill it twice.
    /// </remarks>
    /// <param name="value">A value of the command, or of a row.</param>
    /// <param name="member">The name or id of a current member.</param>
    public void Grant(PrivateValue value, string member)
    {
        var (row, id) = (FindToPassOn(value, member), State.Owners.Find(member)?.Id ?? throw Refusals.NoMember(member));
        if (row is null || row.IsFor(id) || row.StateOf(id) == HolderState.Named)
            return;
        if (row.StateOf(id) is null && row.Holders.Length > ValueRules.MaxReaders)
            throw Refusals.Invalid($"a value may have {ValueRules.MaxReaders} readers");
        var state = row.IsAt(id) ? HolderState.Holding : row.Stage == Stage.Registered ? HolderState.Named : HolderState.Awaiting;
        Values.Save(row.With(id, state));
    }

    /// <summary>
    /// Takes a value away from a reader, or from its sender. That member can no longer open it, and deletes it once all readers have it.
    /// Revoking the last member erases the value.
    /// </summary>
    /// <param name="value">A value of the command, or of a row.</param>
    /// <param name="member">The name of a current member, or the id of any member.</param>
    public void Revoke(PrivateValue value, string member)
    {
        var row = FindToPassOn(value, member);
        var id = State.Owners.Find(member)?.Id ?? (Ids.IsMember(member) ? member : throw Refusals.NoMember(member));
        HolderState? state = row?.StateOf(id) switch
        {
            HolderState.Holding => HolderState.Handing,
            HolderState.Awaiting => HolderState.Erasing,
            HolderState.Named => HolderState.Done,
            _ => null,
        };
        if (state is not null)
            Values.Save(row!.With(id, state.Value));
    }

    object IMachinePart.Attach(TypedStateMachine machine, int since)
    {
        var ledger = new ValueLedger(machine, _shareIn);
        _attached = (machine.State, ledger, new HeldValues(machine.State, ledger), new Format5Ledger(machine, _shareIn));
        machine.State.Tracker = _attached.Value.Held;
        return new ValueRules(machine.State, this);
    }

    void IMachinePart.Admit(object command, ReadOnlySpan<byte> json) => Values.Admit(command, json);

    string IMachinePart.Describe(int version)
    {
        var (values, bytes) = _shareIn(version);
        return FormattableString.Invariant($"private values: {values} values and {bytes} bytes for each sender and reader");
    }

    IReadOnlyList<string> Offline.IDrilledPart.Drill(Offline.DrilledState state, IReadOnlyList<string> folders) =>
        new ValueDrill(state).Run(folders);

    private ValueRow? Find(PrivateValue value)
    {
        ArgumentNullException.ThrowIfNull(value);
        return Values.Find(value);
    }

    /// <summary>Null if the value is erased.</summary>
    private ValueRow? FindToPassOn(PrivateValue value, string member)
    {
        ArgumentNullException.ThrowIfNull(member);
        return State.Tracker is null ? throw Refusals.Invalid("Grant and Revoke need typed format 6: see docs/reference/typed-format.md")
            : Find(value) is { IsErased: false } row ? row
            : null;
    }
}
