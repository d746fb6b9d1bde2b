using System.Buffers;

namespace HotStuff.TestKit;

/// <summary>A check of the test kit has failed. The message names the cause.</summary>
public sealed class TestKitException : HotStuffException
{
    internal TestKitException(string message)
        : base(message)
    {
    }

    internal TestKitException(string message, Exception? cause)
        : base(message, cause)
    {
    }
}

/// <summary>
/// Finds commands on which replicas would diverge. Runs each command and query a second time, on a new state machine that has only the
/// replicated state, and throws a <see cref="TestKitException"/> if the response or the state differs. Pass it to an
/// <c>InMemoryClient</c>.
/// </summary>
/// <remarks>
/// Both runs are in one process, so this class cannot detect a dependence on string hash codes or the machine's culture. The analyzer finds
/// those.
/// </remarks>
/// <param name="create">Creates a new state machine.</param>
public sealed class RunTwice(Func<IStateMachine> create) : IStateMachine, IExplainedMachine
{
    private readonly IStateMachine _machine = create();

    /// <inheritdoc/>
    public int LatestVersion => _machine.LatestVersion;

    string IStateMachine.StateMachineName => _machine.StateMachineName;

    Exception? IExplainedMachine.LastFailure => (_machine as IExplainedMachine)?.LastFailure;

    string? IExplainedMachine.WhyNotReplicated => (_machine as IExplainedMachine)?.WhyNotReplicated;

    /// <inheritdoc/>
    public void Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result)
    {
        var (copy, showsOwn) = (Copy(), _machine is not IExplainedMachine);
        var (first, second) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
        var own = Watch(_machine);
        _machine.Apply(context, command, first);
        if (own is not null && StoreToShare(copy) is { } store)
            store.Stored = own.Earlier();
        var wrote = own?.Take(showsOwn);
        own?.Detach();
        LetClocksMove();
        var other = Watch(copy);
        copy.Apply(context, command, second);
        var copyWrote = other?.Take(showsOwn);
        if (!first.WrittenSpan.SequenceEqual(second.WrittenSpan))
            throw Differs(command, $"it returned {Result(command, first.WrittenSpan)}, and then {Result(command, second.WrittenSpan)}");
        if (wrote != copyWrote)
            throw Differs(command, $"it wrote {wrote?.Shown}, and then {copyWrote?.Shown}");
        if (wrote is null && !SnapshotOf(_machine).SequenceEqual(SnapshotOf(copy)))
            throw Differs(command, "the two runs produced different snapshots");
        result.Write(first.WrittenSpan);
    }

    /// <inheritdoc/>
    public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => Query(default, query, result);

    /// <inheritdoc/>
    public void Query(in QueryContext context, ReadOnlySpan<byte> query, IBufferWriter<byte> result)
    {
        var (first, second) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
        var copy = Copy();
        _machine.Query(context, query, first);
        LetClocksMove();
        copy.Query(context, query, second);
        if (!first.WrittenSpan.SequenceEqual(second.WrittenSpan))
            throw Differs(query, $"it returned {Explanations.Of(first.WrittenSpan)}, and then {Explanations.Of(second.WrittenSpan)}");
        result.Write(first.WrittenSpan);
    }

    /// <inheritdoc/>
    public string? WhyDenied(ClientGrant grant, ReadOnlySpan<byte> command, bool isQuery) => _machine.WhyDenied(grant, command, isQuery);

    /// <inheritdoc/>
    public void Snapshot(IBufferWriter<byte> destination) => _machine.Snapshot(destination);

    /// <inheritdoc/>
    public void Restore(ReadOnlySpan<byte> snapshot) => _machine.Restore(snapshot);

    void IExplainedMachine.ThrowIfMigrationFailed(int sinceVersion) =>
        (_machine as IExplainedMachine)?.ThrowIfMigrationFailed(sinceVersion);

    string IExplainedMachine.Describe(ReadOnlySpan<byte> command) => Explanations.OfCommand(_machine, command);

    string IExplainedMachine.DescribeResult(ReadOnlySpan<byte> command, ReadOnlySpan<byte> result) => Result(command, result);

    private static EntryDifference? Watch(IStateMachine machine) => machine is IStoredMachine stored ? new(stored.Store) : null;

    // Sleep for a millisecond, because a state machine that reads the clock may store only whole milliseconds.
    private static void LetClocksMove() => Thread.Sleep(1);

    private static ReadOnlySpan<byte> SnapshotOf(IStateMachine machine)
    {
        var snapshot = new ArrayBufferWriter<byte>();
        machine.Snapshot(snapshot);
        return snapshot.WrittenSpan;
    }

    // Copying the entries for each command would make a test's time quadratic. A snapshot format of the user's needs that test, though.
    private static EntryStore? StoreToShare(IStateMachine machine) =>
        machine is IStoredMachine { Store: { Format: KeyValueFormat } store } ? store : null;

    private IStateMachine Copy()
    {
        var copy = create();
        if (ReferenceEquals(copy, _machine))
            throw new InvalidOperationException("RunTwice needs a new state machine from each call of its function.");
        if ((StoreToShare(_machine), StoreToShare(copy)) is ({ } own, { } other))
        {
            own.SaveLedger();
            other.Stored = new LayeredEntries(new EntryTable(), own.Stored);
        }
        else
        {
            copy.Restore(SnapshotOf(_machine));
        }

        return copy;
    }

    private string Result(ReadOnlySpan<byte> command, ReadOnlySpan<byte> result) => Explanations.OfResult(_machine, command, result);

    private TestKitException Differs(ReadOnlySpan<byte> command, string how) => new(
        $"{Explanations.OfCommand(_machine, command)} is not deterministic: {how}. Look for clocks, random numbers and state in fields");
}
