using System.Collections.Concurrent;
using Akka.Actor;
using HotStuff.Cluster.Clients;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <content>The operator interface.</content>
public sealed partial class ReplicaNode : IOperatedNode
{
    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(5);

    private readonly Lock _opsLock = new();
    private readonly CommitWatch _commits = new(TimeProvider.System);
    private IActorRef _gateway = ActorRefs.Nobody;
    private IActorRef _consensus = ActorRefs.Nobody;
    private IActorRef _feed = ActorRefs.Nobody;
    private OpsSystem? _ops;
    private volatile bool _paused;

    /// <inheritdoc/>
    public ReplicaId Self => _self;

    /// <inheritdoc/>
    public Genesis Genesis { get; }

    /// <inheritdoc/>
    public EpochConfiguration Configuration => _epochs.Current;

    /// <inheritdoc/>
    public Validator Description => _epochs.Self;

    /// <inheritdoc/>
    public LinkCounters Links => _links;

    /// <inheritdoc/>
    ActorSystem IOperatedNode.ConsensusSystem => _system;

    /// <inheritdoc/>
    public OpsSystem? Ops => _ops is { HasEnded: false } ops ? ops : null;

    /// <inheritdoc/>
    public bool IsPaused => _paused;

    /// <inheritdoc/>
    string? IOperatedNode.DataDirectory => _settings.Durability == Durability.Memory ? null : _settings.DataDirectory;

    /// <inheritdoc/>
    ConcurrentDictionary<Expiring, Func<DateTimeOffset>> IOperatedNode.Expiries { get; } = [];

    /// <inheritdoc/>
    public IReadOnlyList<Evidence> Evidence => _store.Evidence;

    /// <inheritdoc/>
    public ClusterFeed Feed { get; } = new();

    /// <inheritdoc/>
    public async Task<NodeReport> ReportAsync(bool withDigest, CancellationToken cancellation)
    {
        var inquiry = await AskAsync(withDigest, cancellation);
        var report = new NodeReport(DescribeNode(inquiry), inquiry.Holdings) { Protocol = inquiry.Replica };
        var bound = CommitWatch.Bound(Configuration.Committee, _settings.Pacemaker);
        return report with { Stalled = _commits.Look(_counters.CommandsCommitted, report.Protocol?.OldestPending, bound) };
    }

    /// <inheritdoc/>
    public async Task<PeersSnapshot> PeersAsync(CancellationToken cancellation) =>
        new((await AskAsync(withDigest: false, cancellation)).Peers.Links.Select(link => link with { Proven = IsReached(link) }));

    /// <inheritdoc/>
    public IReadOnlyList<BlockDescription> Blocks(int most)
    {
        most = Math.Clamp(most, 1, IOperatedNode.MaxBlocks);
        var record = _store.LoadRecord();
        var committed = _store.CommittedHeight;
        var uncommitted = _store.Uncommitted()
            .Where(block => block.Height > committed)
            .OrderByDescending(block => block.Height)
            .ThenByDescending(block => block.View)
            .ToList();
        var certified = uncommitted.Select(block => block.Parent).ToHashSet();
        var described = uncommitted.Take(most).Select(block => Describe(block, StateOf(block.Id))).ToList();
        for (var height = committed;
            described.Count < most && height > Height.Genesis && _store.FindCommitted(height) is { } block;
            height = new Height(height.Number - 1))
            described.Add(Describe(block, BlockState.Committed));
        return described;

        BlockState StateOf(BlockId id) =>
            id == record?.Lock.Block ? BlockState.Locked
            : id == record?.HighQc.Block || certified.Contains(id) ? BlockState.Certified
            : BlockState.Proposed;
    }

    /// <inheritdoc/>
    public long ClientDisconnects(ClientDisconnect reason) => _listener?.Disconnects(reason) ?? 0;

    /// <inheritdoc/>
    public void Pause()
    {
        _paused = true;
        _consensus.Tell(new OperatorRequest.Pause());
    }

    /// <inheritdoc/>
    public void Resume()
    {
        _paused = false;
        _consensus.Tell(new OperatorRequest.Resume());
    }

    /// <inheritdoc/>
    public void GiveUpView() => _consensus.Tell(new OperatorRequest.TimeOutView());

    /// <inheritdoc/>
    /// <exception cref="SettingsException">The port cannot be bound.</exception>
    public bool JoinOps()
    {
        lock (_opsLock)
        {
            if (!_settings.Ops.Enabled || Ops is not null || Volatile.Read(ref _stopping) != 0)
                return false;
            var address = _epochs.Self.Address;
            var seeds = Configuration.Validators.Take(2).Select(validator => validator.Address.At(validator.Address.Ports.Ops)).ToList();
            _ops = OpsSystem.Start(_settings, address.Host, address.Ports.Ops, seeds, _loggers, "replica", _epochs.MemberSecurity);
            _ = _ops.FollowSeedsAsync(() => JoinOps());
            _ops.System.ActorOf(FeedExchange.Props(_self.Index, () => Configuration.NextReplica, _feed), "feed");
            return true;
        }
    }

    /// <inheritdoc/>
    public string? Propose(NextEpoch next)
    {
        ArgumentNullException.ThrowIfNull(next);
        var current = Configuration;
        if (WhyNotKnown(next) is { } unknown)
            return unknown;

        if (next.Problem(current) is not { } problem)
        {
            if (MissingKeys(next) is { } missing)
                return missing;

            // Without its new validators connected, the epoch might have no quorum.
            var absent = next.Configuration.Validators
                .Where(validator => current.Find(validator.Replica) is null && !IsHere(validator))
                .ToList();
            if (absent.Count > 0)
            {
                _consensus.Tell(new Invite(next.Configuration));
                return $"{string.Join(", ", absent.Select(validator => validator.Replica))} must follow the chain first: "
                    + "start with this file, and wait until it is connected";
            }

            var change = next.ToChange(current.Limits);
            if (next.Configuration.Salvage is not null
                && _epochs.Known.VerifierOf(current.Epoch)!.Verify(new Unverified<CommandSegment>(change)).Value is null)
            {
                return InventedSalvage;
            }

            _consensus.Tell(new ClientEvent(new ReplicaEvent.CommandsArrived([change], PassedOn: false)));
            return null;
        }

        if (!next.MayFollow(current) || next.ApprovedBy(current).Count == 0)
            return problem;
        _consensus.Tell(new Invite(next.Configuration));
        return MissingKeys(next) is { } keys ? $"{problem}; {keys}" : problem;
    }

    private bool IsHere(Validator joining) => ConsensusSystem.IsConnected(_system, AddressOf(joining));

    private static BlockDescription Describe(Block block, BlockState state) => new(
        block.Id, block.Parent, block.Height, block.View, block.Proposer, block.CommandCount, block.Size, state);

    private async Task<StatusInquiry> AskAsync(bool withDigest, CancellationToken cancellation)
    {
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        bound.CancelAfter(AnswerBound);
        return await _gateway.Ask<StatusInquiry>(new StatusInquiry(this, 0, withDigest), bound.Token);
    }
}
