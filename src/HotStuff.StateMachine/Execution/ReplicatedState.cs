using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// The state machine together with the client table, which ensures exactly-once execution. The same blocks yield the same results and
/// <see cref="Digest"/>. Not thread-safe.
/// </summary>
internal sealed partial class ReplicatedState
{
    // The weight of a command covers this much of its writes.
    private const long UsualWrittenBytes = 1024;

    private readonly IStateMachine _machine;
    private readonly SignatureCheck? _verify;
    private readonly List<string?> _historyPayers = [];
    private ProtocolLimits _limits;
    private Epoch _epoch;
    private ClientTable _clients;
    private Digest? _digest;
    private Block? _closing;
    private Height _snapshotHeight = Height.Genesis;
    private long _bytesSinceSnapshot;

    /// <summary>Creates the genesis state with the limits of epoch 0. Takes ownership of the state machine, which must be unused.</summary>
    public ReplicatedState(IStateMachine machine, ProtocolLimits limits)
        : this(machine, limits, default, null)
    {
    }

    /// <summary>Creates the genesis state of a chain that may have <see cref="ProtocolLimits.Authorities"/>.</summary>
    /// <param name="machine">An unused state machine. This object takes ownership.</param>
    /// <param name="limits">The limits of epoch 0.</param>
    /// <param name="chain">The chain.</param>
    /// <param name="verify">Verifies signatures of clients and authorities; required only with authorities.</param>
    public ReplicatedState(IStateMachine machine, ProtocolLimits limits, ChainId chain, SignatureCheck? verify)
    {
        _machine = machine;
        LimitsIn = _ => limits;
        _limits = limits;
        _verify = verify;
        if (limits.Authorities is not null)
            ArgumentNullException.ThrowIfNull(verify);
        Inspector = new Inspector(machine, hasAuthorities: limits.Authorities is not null) { StorageQuota = () => _limits.StorageQuota };
        Guard = new RequestGuard(Inspector.Machine);
        _clients = new ClientTable(limits, AccessUnder(limits, chain, verify)) { Inspector = Inspector, Chain = chain };
    }

    /// <summary>Each epoch's version of the state machine's rules.</summary>
    public Func<Epoch, int> VersionIn { get; init; } = _ => 1;

    /// <summary>Each epoch's limits; by default those of epoch 0.</summary>
    public Func<Epoch, ProtocolLimits> LimitsIn { get; init; }

    /// <summary>
    /// The clock by which grants expire for queries, because block time stops on an idle chain. If null, block time decides, as it does for
    /// commands.
    /// </summary>
    internal TimeProvider? Clock { get; init; }

    /// <summary>The state machine, if a replica may keep its state on disk.</summary>
    internal IStoredMachine? Stored => _machine as IStoredMachine;

    /// <summary>The operator's views of this state.</summary>
    internal Inspector Inspector { get; }

    internal RequestGuard Guard { get; }

    internal IExecutionObserver? Observer { get; set; }

    /// <summary>
    /// The view from which the committed blocks have consecutive views, up to one that the commit rule has committed directly. A fork of
    /// an executed block may have been certified in a gap, but not from then on. Replicas differ in this value.
    /// </summary>
    internal View UnbrokenFrom { get; set; }

    private View Settled => Last?.View > UnbrokenFrom ? Last.View : UnbrokenFrom;

    /// <summary>The limits of the last block's epoch.</summary>
    internal ProtocolLimits Limits => _limits;

    /// <summary>The owners of the last block's epoch; null without authorities.</summary>
    internal EpochOwners? Owners => _clients.Access?.Owners;

    /// <summary>The rules of the last block's epoch.</summary>
    internal ExecutionRules Rules => new(_limits, VersionIn(_epoch), Owners)
    {
        FirstVersion = VersionIn(Epoch.Genesis),
        UsersHaveMembers = UserNames.HaveMembers(LimitsIn(Epoch.Genesis)),
    };

    /// <inheritdoc cref="ClientTable.CommandLedger"/>
    internal CommandLedger? CommandLedger => _clients.CommandLedger;

    internal IEnumerable<Revocation> Revocations => _clients.Access?.Revocations ?? [];

    /// <summary>The height of the last block executed.</summary>
    public Height Height => Last?.Height ?? Height.Genesis;

    /// <summary>The last block executed; null before the first.</summary>
    public Block? Last { get; private set; }

    /// <summary>
    /// Whether <see cref="ProtocolLimits.SnapshotBlocks"/> blocks or <see cref="ProtocolLimits.SnapshotBytes"/> of commands have executed
    /// since the last snapshot, or a new epoch has just opened.
    /// </summary>
    /// <remarks>
    /// The snapshot after an epoch change soon gives new validators a checkpoint that they certified themselves. All replicas take the same
    /// snapshots, provided that they call <see cref="MarkSnapshot"/> each time.
    /// </remarks>
    public bool IsSnapshotDue =>
        Height.Number - _snapshotHeight.Number >= _limits.SnapshotBlocks || _bytesSinceSnapshot >= _limits.SnapshotBytes
        || (Last is { IsOpening: true } && _snapshotHeight < Height);

    /// <summary>Commands executed since process start. Not replicated.</summary>
    public long CommandsExecuted => Counters.CommandsExecuted;

    /// <summary>Duplicates skipped since process start. Not replicated.</summary>
    public long DuplicatesSuppressed => Counters.DuplicatesSuppressed;

    /// <summary>All counters. Not replicated.</summary>
    public ClientTableCounters Counters => _clients.Counters;

    /// <summary>Number of retained sessions.</summary>
    public int Sessions => _clients.Sessions;

    /// <inheritdoc cref="ClientTable.KeptBytes"/>
    public long KeptResultBytes => _clients.KeptBytes;

    /// <summary>Executes a committed block's commands in order, skipping duplicates. Returns each batch's results, in order.</summary>
    /// <exception cref="InvalidOperationException">The block does not follow the last one executed.</exception>
    public IReadOnlyList<BatchResults> Execute(Block block) => Execute(block, took: null);

    /// <summary>Also records each batch's duration, which is not replicated.</summary>
    internal IReadOnlyList<BatchResults> Execute(Block block, List<TimeSpan>? took)
    {
        if (block.Height != Height.Next)
            throw new InvalidOperationException($"Asked to execute the block at {block.Height} after the one at {Height}.");

        Last = block;
        if (block.Epoch != _epoch)
            Enter(block.Epoch);
        // An epoch change is a command for the protocol, not for the state machine.
        if (EpochChange.In(block) is not null)
            _closing = block;
        if (block.IsEmpty || _closing == block)
            return [];
        // Stored chains may have commands above a closing block of the same epoch. Data format 1 has no epochs, so its replicas
        // executed the closing block as an ordinary block.
        if (_closing is { } taken)
        {
            _closing = null;
            ExecuteBatches(taken, took: null);
        }

        var results = ExecuteBatches(block, took);
        Stored?.Store.SaveLedger();
        ThrowIfFailed();
        return results;
    }

    private BatchResults[] ExecuteBatches(Block block, List<TimeSpan>? took)
    {
        _digest = null;
        foreach (var batch in block.Batches)
            _bytesSinceSnapshot += batch.Encoded.Length;
        if (_limits.Format.WeighsCommands && Stored is { } stored)
            _bytesSinceSnapshot += (long)block.CommandCount * stored.CommandWeight;
        (_clients.Observer, _clients.Guard, _clients.Settled, Guard.Block) = (Observer, Guard, Settled, block);
        _historyPayers.Clear();
        var written = Stored?.Store.WrittenBytes ?? 0;
        var results = new BatchResults[block.Batches.Count];
        var room = ResultBudget.OfBlock;
        var context = Rules.ForCommand(block.Id, block.Height, block.Time);
        for (var i = 0; i < results.Length; i++)
        {
            var started = took is null ? 0 : Clock?.GetTimestamp() ?? 0;
            var isNew = CommandLedger is not null && !_clients.HasRun(block.Batches[i].Client, block.Batches[i].FirstSequence);
            // Share the remaining budget equally, so that one client's long reads cannot displace other clients' results.
            results[i] = _clients.Execute(block.Batches[i], _machine, context, room.SharedBy(results.Length - i));
            context = context with { Position = context.Position + block.Batches[i].Count };
            room = room.Without(_clients.LongBytes);
            if (CommandLedger is not null)
                _historyPayers.Add(isNew ? ChargeHistory(block, block.Batches[i]) : null);
            took?.Add(Clock?.GetElapsedTime(started) ?? TimeSpan.Zero);
        }

        // Reads cannot count, because a correct new build may make fewer of them.
        if (_limits.Format.WeighsWrites && Stored is { Store: var store })
            _bytesSinceSnapshot += Math.Max(0, store.WrittenBytes - written - (block.CommandCount * UsualWrittenBytes));
        return results;
    }

    /// <summary>
    /// A member pays when a batch's first command runs or is denied under a valid grant. That happens only once, so replays and revoked
    /// keys cost it nothing. Returns the payer.
    /// </summary>
    private string? ChargeHistory(Block block, CommandBatch batch)
    {
        if (!_clients.HasRun(batch.Client, batch.FirstSequence) || OwnerOf(batch.Client) is not { } owner || block.Time is not { } time)
            return null;
        var bytes = batch.Encoded.Length + (CommandLedger.BlockOverhead / block.Batches.Count);
        _clients.CommandLedger = CommandLedger?.Charge(owner, IsTick(batch) && CommandLedger.HasFreeTick(owner, time) ? 0 : bytes, time);
        return owner;
    }

    private bool IsTick(CommandBatch batch)
    {
        var commands = batch.GetEnumerator();
        return batch.Count == 1 && commands.MoveNext() && Stored?.IsTick(commands.Current.Span) == true;
    }

    /// <summary>The owner whose command quota has paid for a batch of the last block; null if none has.</summary>
    internal string? HistoryPayerOf(int batch) => batch < _historyPayers.Count ? _historyPayers[batch] : null;

    /// <summary>Looks up a batch's results without changing state; null unless all its commands have executed.</summary>
    public BatchResults? FindResults(CommandBatch batch)
    {
        _clients.Settled = Settled;
        return _clients.Find(batch);
    }

    /// <summary>Checks the rights of a batch that is not ordered yet, without changing state; null without authorities.</summary>
    internal RightsVerdict? CheckRights(CommandBatch batch)
    {
        if (_clients.Access is not { } access)
            return null;
        var check = new RightsCheck(access, WhyDeniedBeforeOrdering, batch, _clients.GrantOf(batch.Client), Last?.Time);
        return check.Run(_clients.HasExpired(batch)) with { Epoch = _epoch, Height = Height };
    }

    private string? WhyDeniedBeforeOrdering(ClientGrant grant, ReadOnlySpan<byte> command)
    {
        using var mark = Guard.Begin(CallKind.RightsCheck, Height, grant, command);
        var denial = Guard.IsBanned ? ReadBans.Reason : _machine.WhyDenied(grant, command, isQuery: false);
        Guard.ReadReturned();
        return denial;
    }

    /// <summary>The owner of a session's grant; null unless it has a valid one.</summary>
    internal string? OwnerOf(ClientId client) => _clients.Access?.OwnerOf(_clients.GrantOf(client), Last?.Time);

    /// <summary>A client's highest executed sequence number; 0 for an unknown client.</summary>
    public long HighestExecuted(ClientId client) => _clients.HighestOf(client);

    /// <summary>Answers a query from the current state.</summary>
    public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result)
    {
        _machine.Query(query, result);
        ThrowIfFailed();
    }

    /// <summary>Answers a query if the client has the rights. Returns null, or the reason for denial.</summary>
    public string? Query(ClientId client, ReadOnlySpan<byte> query, IBufferWriter<byte> result) => QueryAs(GrantOf(client), query, result);

    /// <summary>A session's grant, which may be invalid by now; null if it has none.</summary>
    internal ClientGrant? GrantOf(ClientId client) => _clients.GrantOf(client);

    /// <summary>Answers a query if the grant allows it. Returns null, or the reason for denial.</summary>
    internal string? QueryAs(ClientGrant? grant, ReadOnlySpan<byte> query, IBufferWriter<byte> result)
    {
        if (WhyNotQuery(grant, query) is { } denial)
            return denial;
        var context = Rules.ForQuery(grant);
        _machine.Query(context, query, result);
        ThrowIfFailed();
        return null;
    }

    /// <summary>Marks a client's query as running. The caller then asks the <see cref="Guard"/> whether it is banned.</summary>
    internal RunningRequest.Scope BeginQuery(ClientGrant? grant, ReadOnlySpan<byte> query) =>
        Guard.Begin(CallKind.Query, Height, grant, query);

    /// <summary>Answers <see cref="RightsCommand.CheckGrant"/>; null for the queries of the state machine.</summary>
    internal byte[]? TryCheckGrant(ReadOnlySpan<byte> query) =>
        _clients.Access is { } access && RightsCommand.GrantCheckedBy(query) is { } grant
            ? RightsCommand.Verdict(access.WhyNot(grant, Now))
            : null;

    internal string? WhyNotQuery(ClientGrant? grant, ReadOnlySpan<byte> query) => _clients.Access?.WhyNotQuery(grant, Now, _machine, query);

    internal IChangeFeed? Feed => _machine as IChangeFeed;

    /// <inheritdoc cref="ITimedMachine.AwaitsTimer"/>
    internal bool AwaitsTimer(ReadOnlySpan<byte> query, DateTimeOffset time) =>
        (_machine as ITimedMachine)?.AwaitsTimer(query, time) == true;

    /// <summary>Answers a query in place of an ordered read; false if it is denied, or if only a block gives the right answer.</summary>
    /// <remarks>It need not see the timers that became due after <paramref name="arrivedAt"/>.</remarks>
    internal bool TryQueryLatest(ClientId client, ReadOnlySpan<byte> query, IBufferWriter<byte> result, DateTimeOffset? arrivedAt = null)
    {
        if (_machine is not ITimedMachine timed)
            return Query(client, query, result) is null;
        var next = ContextOf(client);
        var isAnswered = _clients.Access?.WhyNotQuery(next.Grant, next.Time, _machine, query) is null
            && timed.TryRead(next with { Time = arrivedAt ?? next.Time }, query, result);
        ThrowIfFailed();
        return isAnswered;
    }

    /// <summary>Tells the <see cref="Inspector"/> how a client's query ended.</summary>
    internal void NoteQuery(ClientId client, ClientGrant? grant, ReadOnlySpan<byte> query, string? denial, ReadOnlySpan<byte> result)
    {
        if ((denial is null ? Inspector.Machine.RefusalIn(result) : RefusalReason.Denied(denial)) is { } reason)
            Inspector.NoteQuery(ContextOf(client) with { Grant = grant }, query, reason);
    }

    /// <summary>
    /// Returns why a client may not request state proofs, or null. The client needs read access to all keys, because a proof of absence
    /// reveals the neighbouring keys.
    /// </summary>
    public string? WhyNotProve(ClientId client)
    {
        if (_clients.Access is not { } access)
            return null;
        var grant = _clients.GrantOf(client);
        return access.WhyNot(grant, Now)
            ?? (!grant!.Rights.HasFlag(ClientRights.Read) ? $"{grant.Name} may not read"
                : grant.Scope.Length > 0 ? $"a proof may show other keys than those that begin with \"{grant.Scope}\""
                : null);
    }

    /// <summary>
    /// SHA-256 over the digests of state machine and client table. Barring collisions, it is equal exactly when the states are.
    /// </summary>
    /// <remarks>
    /// The height is excluded, so trailing empty blocks make no difference. Computing the digest takes a full pass over the state, so it is
    /// cached until the next command.
    /// </remarks>
    public Digest Digest()
    {
        if (_digest is { } known)
            return known;

        Span<byte> buffer = stackalloc byte[32 + (2 * Consensus.Digest.Size)];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/state/1"u8);
        writer.Digest(_machine.Digest());
        writer.Digest(SnapshotDigest.Of(_clients.Snapshot));
        var digest = Consensus.Digest.Of(buffer[..writer.Length]);
        _digest = digest;
        return digest;
    }

    /// <summary>Restarts the snapshot interval, after a due snapshot was taken or skipped.</summary>
    public void MarkSnapshot()
    {
        _snapshotHeight = Height;
        _bytesSinceSnapshot = 0;
    }

    /// <summary>Estimates the work of executing the blocks above a stored snapshot again, in bytes of commands.</summary>
    internal long ReplayBytesFrom(Height snapshot)
    {
        const int BlockWeight = 512;
        var blocks = Height.Number - snapshot.Number;
        // A later snapshot was due, but was skipped or is incomplete.
        var earlier = snapshot < _snapshotHeight ? _limits.SnapshotBytes : 0;
        return (blocks * BlockWeight) + earlier + _bytesSinceSnapshot;
    }

    /// <summary>Rethrows a failed disk read, which must not turn into a result that differs from other replicas' results.</summary>
    internal void ThrowIfFailed() => Stored?.Store.Stored.ThrowIfFailed();

    // A slow clock must not revive a grant that has already expired for commands.
    internal DateTimeOffset? Now => Clock?.GetUtcNow() is { } now && !(now < Last?.Time) ? now : Last?.Time;

    /// <summary>The context of a client's request that runs between blocks.</summary>
    private CommandContext ContextOf(ClientId client) =>
        Rules.ForCommand(block: default, Height, Now) with { Client = client, Grant = _clients.GrantOf(client) };

    private static ClientAccess? AccessUnder(ProtocolLimits limits, ChainId chain, SignatureCheck? verify) =>
        limits.Authorities is { } authorities
            ? new ClientAccess(chain, verify ?? ((_, _, _) => false)) { Authorities = authorities }
            : null;

    private void Enter(Epoch epoch)
    {
        _epoch = epoch;
        _closing = null;
        var limits = LimitsIn(epoch);
        if (limits == _limits)
            return;
        _limits = limits;
        _clients.Enter(limits, Height);
        _digest = null;
    }
}
