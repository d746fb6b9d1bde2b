using System.Collections.Concurrent;
using Akka.Actor;
using HotStuff.Cluster;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Testing;

/// <summary>A node whose responses are set by tests, and that records the operations on it.</summary>
internal sealed class FakeNode : IEpochNode, IEpochReplicas, IAsyncDisposable
{
    private static readonly (Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys) Chain =
        KeyGenerator.Create("test", 4, address: PortPlan.Default.Local);

    private readonly List<string> _done = [];
    private ActorSystem? _ownSystem;

    /// <summary>Without a shared system it starts its own.</summary>
    public FakeNode(Genesis? genesis = null, ActorSystem? sharedSystem = null)
    {
        Genesis = genesis ?? Chain.Genesis;
        Configuration = EpochConfiguration.Of(Genesis);
        ConsensusSystem = sharedSystem ?? StartOwnSystem();
    }

    public ReplicaId Self { get; set; } = new(1);

    public Genesis Genesis { get; set; }

    public EpochConfiguration Configuration { get; set; }

    /// <summary>The keys of the default genesis file.</summary>
    public IReadOnlyList<ReplicaKeys> Keys => Chain.Keys;

    public string? DataDirectory { get; init; }

    OwnerNames IOperatedNode.Owners => Genesis.NamesIn(Configuration);

    Validator IOperatedNode.Description => Configuration.Find(Self)!;

    InspectedReplica? IOperatedNode.Inspected => null;

    ArchiveStatus? IOperatedNode.Archive => DataDirectory is null ? null : new(DataDirectory, new Height(7));

    long IOperatedNode.LastBackupSeconds => 1_800_000_000;

    public ConcurrentDictionary<Expiring, Func<DateTimeOffset>> Expiries { get; } = [];

    public string? SignerProblem { get; set; }

    public bool WouldMoveToDisk { get; set; }

    public string? LastVoteProblem { get; set; }

    public bool IsRemoved { get; set; }

    public OwnClients OwnClients { get; } = new();

    public string KeyFile { get; set; } = "replica.key";

    public EpochNeighbours Neighbours { get; set; } = new([], Height.Genesis, null);

    /// <summary>The node's response to a proposed epoch.</summary>
    public string? ProposalProblem { get; set; }

    /// <summary>The status that the node gets from the other replicas.</summary>
    public ChainStatus? Others { get; set; }

    public NodeCounters Counters { get; } = new();

    public LinkCounters Links { get; } = new();

    public ActorSystem ConsensusSystem { get; private set; }

    public OpsSystem? Ops { get; set; }

    public bool IsPaused { get; private set; }

    public IReadOnlyList<Evidence> Evidence { get; set; } = [];

    public ClusterFeed Feed { get; } = new();

    public bool CanJoin { get; set; } = true;

    public IReadOnlyList<BlockDescription> NewestBlocks { get; set; } = [];

    /// <summary>The operations so far, in order.</summary>
    public IReadOnlyList<string> Done => _done;

    /// <summary>Replaces the answer with <see cref="Report"/>.</summary>
    public Func<CancellationToken, Task<NodeReport>>? Answer { get; set; }

    /// <summary>Null makes the node never answer.</summary>
    public NodeReport? Report { get; set; } = new(
        new NodeStatus
        {
            Replica = new ReplicaId(1),
            View = new View(17),
            Leader = new ReplicaId(2),
            Committed = new Height(14),
            Executed = new Height(13),
            LockedView = new View(15),
            HighQcView = new View(16),
            PeersProven = 2,
            PendingCommands = 5,
            Timeouts = 3,
            Version = "0.1.0",
        },
        new Holdings(4, 5, 640, 6, 1));

    public NodeStatus Status
    {
        get => Report!.Status;
        set => Report = Report! with { Status = value };
    }

    public int TimesAsked { get; private set; }

    /// <summary>Null lists all other validators, of which replica 3 is not authenticated.</summary>
    public PeersSnapshot? Peers { get; init; }

    public async Task<NodeReport> ReportAsync(bool withDigest, CancellationToken cancellation)
    {
        TimesAsked++;
        if (Answer is not null)
            return await Answer(cancellation);
        if (Report is null)
            await Task.Delay(Timeout.Infinite, cancellation);
        return withDigest ? Report! with { Status = Status with { StateDigest = default(Digest) } } : Report!;
    }

    public Task<PeersSnapshot> PeersAsync(CancellationToken cancellation) => Task.FromResult(Peers ?? new PeersSnapshot(
        Genesis.Validators.Where(validator => validator.Replica != Self).Select(validator => new PeerLink(
            new PeerAddress(validator.Replica, validator.Address.Host, validator.Address.Ports.Consensus), ActorRefs.Nobody, validator.Replica.Index != 3, default, default))));

    public long ClientDisconnects(ClientDisconnect reason) => 0;

    public IReadOnlyList<BlockDescription> Blocks(int most) => [.. NewestBlocks.Take(most)];

    public void Pause()
    {
        IsPaused = true;
        _done.Add("pause");
    }

    public void Resume()
    {
        IsPaused = false;
        _done.Add("resume");
    }

    public void Found(Epoch epoch) => _done.Add("found");

    public void GiveUpView() => _done.Add("give up view");

    public bool JoinOps()
    {
        _done.Add("join");
        return CanJoin;
    }

    /// <summary>The key file that the node creates when it approves an epoch.</summary>
    public string? NewKeyFile { get; set; }

    public (NextEpoch Approved, string? NewKeyFile) Approve(NextEpoch next, string file) =>
        (next.Approve(Keys[Self.Index].CreateSigner()), NewKeyFile);

    public Objection? Propose(NextEpoch next)
    {
        _done.Add($"propose {next.Configuration.Epoch.Number}");
        return ProposalProblem;
    }

    IEpochReplicas IEpochNode.Replicas => this;

    TimeProvider IEpochReplicas.Time => TimeProvider.System;

    Task<ChainStatus> IEpochReplicas.AskAsync(NextEpoch? next, CancellationToken cancellation) =>
        Task.FromResult(Others ?? new ChainStatus(EpochConfiguration.Of(Genesis), [.. Genesis.Validators.Select(_ => Status)])
        {
            Followers = [.. next?.Configuration.Validators.Except(Genesis.Validators).Select(joining => new Follower(joining, null)) ?? []],
        });

    Task<IReadOnlyList<ProposalAnswer>> IEpochReplicas.ProposeAsync(NextEpoch next, CancellationToken cancellation)
    {
        _done.Add($"announce {next.Configuration.Epoch.Number}");
        return Task.FromResult<IReadOnlyList<ProposalAnswer>>([]);
    }

    public void Kill() => _done.Add("kill");

    public static ActorSystem CreateSystem() => ActorSystem.Create("hotstuff", "akka { stdout-loglevel = OFF, loglevel = OFF }");

    /// <summary>Gives the node an ActorSystem that no other node has, so that a test may change it.</summary>
    public ActorSystem StartOwnSystem() => ConsensusSystem = _ownSystem = CreateSystem();

    public void RemoveData() => Directory.Delete(DataDirectory!, recursive: true);

    public async ValueTask DisposeAsync()
    {
        if (Directory.Exists(DataDirectory))
            RemoveData();
        if (_ownSystem is not null)
            await _ownSystem.Terminate();
        if (Ops is { } ops)
            await ops.System.Terminate();
    }
}
