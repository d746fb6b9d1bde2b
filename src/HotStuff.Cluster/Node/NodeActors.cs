using Akka.Actor;
using Akka.Event;
using HotStuff.Client;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;
using HotStuff.Sync;

namespace HotStuff.Cluster;

/// <summary>
/// Starts and connects the node's actors (docs/internals/architecture.md, "Inside a replica"), and owns the state and counters that they
/// share.
/// </summary>
internal sealed class NodeActors(NodeSettings settings, Genesis genesis, OpenedNode opened, NodeShutdown shutdown) : IDisposable
{
    private readonly ActorSystem _system = opened.System;
    private readonly IReplicaStore _store = opened.Store;
    private readonly NodeEpochs _epochs = opened.Epochs;
    private readonly ExecutedHeight _executed = new();
    private readonly ServedCheckpoints _served = new(opened.Runtime.Time) { Observers = () => opened.Epochs.Now.Observers };
    private IActorRef _watch = ActorRefs.Nobody;
    private IActorRef _executor = ActorRefs.Nobody;
    private CommandTraces? _traces;
    private HangFiles? _hangFiles;
    private IStateBackend? _backend;
    private volatile PeersSnapshot _latestPeers = PeersSnapshot.Empty;

    public PeersSnapshot LatestPeers => _latestPeers;

    public NodeCounters Counters { get; } = new();

    public Accounts Accounts { get; } = new(opened.Runtime.Time, opened.Runtime.Cores);

    public LinkCounters Links { get; } = new();

    public BlockChecksums Checksums { get; } = new(new StoredChecksums(opened.Environment.OpenChecksums(settings), opened.Store));

    public PublishedReadIndex ReadIndex { get; } = new();

    public PublishedRecord Record { get; } = new();

    public ClusterFeed ClusterFeed { get; } = new();

    public LastBackup LastBackup { get; } = opened.Environment.OpenLastBackup(settings);

    public IActorRef Gateway { get; private set; } = ActorRefs.Nobody;

    public IActorRef Consensus { get; private set; } = ActorRefs.Nobody;

    public IActorRef Feed { get; private set; } = ActorRefs.Nobody;

    public IActorRef Backups { get; private set; } = ActorRefs.Nobody;

    public InspectedReplica? Inspected { get; private set; }

    /// <summary>The current epoch's keys for the client port; null on chains with unsigned commands.</summary>
    public ClientSignatures? ClientSignatures { get; private set; }

    /// <summary>Null if tracing is off.</summary>
    public ClientTraces? ClientTraces => _traces?.OfClients;

    /// <summary>Runs on the consensus thread. Set it before <see cref="Start"/>.</summary>
    public Action<Effect.ChangeDropped> ChangeDropped { get; set; } = _ => { };

    private TimeProvider Time => opened.Runtime.Time;

    /// <summary>Starts all actors. Consensus starts after those that it drives, and introduces itself to them.</summary>
    /// <param name="stateMachine">A state machine in its initial state.</param>
    /// <param name="misbehave">Makes the replica Byzantine; null for an honest one.</param>
    /// <param name="describe">Completes the status that the gateway sends to clients.</param>
    /// <param name="failed">Called with a one-line reason when an actor or the actor system stops.</param>
    public void Start(
        IStateMachine stateMachine, Func<Replica, EffectFilter>? misbehave, Func<StatusInquiry, NodeStatus> describe, Action<string> failed)
    {
        var (current, replica) = _epochs.Factory.Create(_epochs.Now.Current.Epoch, _store.WasStoppedCleanly, isStart: true);
        if (_epochs.ClientKeys is { } clientKeys)
            ClientSignatures = new ClientSignatures(current.Signer, current.Verifier, clientKeys, () => _executed.Value);
        var state = CreateState(stateMachine);
        PrepareGuard(state.Guard, stateMachine);
        var backend = _backend = OpenBackend(state);
        opened.Unnamed?.Load(backend, _store.CommittedHeight);
        _traces = CommandTraces.Create(settings.Traces, opened.Self, Time);
        if (stateMachine is IExplainedMachine { Labels: { } labels })
            Counters.Requests = new RequestCounters(labels);
        StartWatch(failed);

        var gateway = StartGateway(current, describe);
        var peers = StartPeers(current);
        var archive = StartArchive();
        var snapshots = StartSnapshots(current, backend, peers, archive);
        var (executor, executorWatch) = StartExecutor(state, backend, opened.Environment.BuildOf(stateMachine), gateway, snapshots);
        _executor = executor;
        Inspected = new InspectedReplica(executor, state.Inspector, _store, Time);
        var proofs = StartProofs(current, backend, stateMachine);
        gateway.Tell(new GatewayActor.ExecutorReady(executor, proofs));
        var pacemaker = StartWatched("pacemaker", PacemakerActor.Props(Time).WithDispatcher(ConsensusSystem.ConsensusDispatcher));
        var sync = StartSync(current, backend, peers);
        executor.Tell(new ExecutorActor.SyncReady(sync));
        snapshots.Tell(new SnapshotActor.ExecutorReady(executor));
        var checksums = StartChecksums(current, backend, peers);
        var crypto = StartCrypto(current, peers, sync, snapshots, checksums);
        var writer = settings.Durability == Durability.Fsync
            ? StartWatched("writer", WriterActor.Props(_store).WithDispatcher(ConsensusSystem.WriterDispatcher))
            : null;
        opened.Recorder?.Log = _system.Log;
        var consensus = ConsensusActor.Props(new ConsensusSetup
        {
            Replica = replica,
            Verifier = current.Verifier,
            Epochs = CreateEpochs(current, peers, informed: [crypto, snapshots, gateway, proofs, checksums]),
            Membership = _epochs.Known,
            ChangeDropped = ChangeDropped,
            Driver = new DriverSettings(settings.SpreadAbove, settings.ViewsInTimeout),
            Store = _store,
            Backend = backend,
            ExecutesQuickly = stateMachine is KeyValueStore && !settings.State.IsOnDisk,
            Peers = peers,
            Crypto = crypto,
            Pacemaker = pacemaker,
            Executor = executor,
            ExecutorWatch = executorWatch,
            Sync = sync,
            Gateway = gateway,
            ObserverRelay = StartWatched("observers", ObserverNodeRelay.Props(peers)),
            Writer = writer,
            Filter = misbehave?.Invoke(replica),
            Misbehave = misbehave,
            ReadIndex = ReadIndex,
            Record = Record,
            Accounts = Accounts,
            NoteCommitCause = archive is null ? null : cause => archive.CommitCause = cause,
            Counters = Counters,
            RecordsMetrics = settings.RecordsMetrics,
            Traces = _traces,
            Recorder = opened.Recorder,
            Owners = () => NodeOwners.Of(_system),
        });
        Consensus = StartWatched(
            "consensus", consensus.WithDispatcher(ConsensusSystem.ConsensusDispatcher).WithMailbox(ConsensusSystem.Mailbox));
        Gateway = gateway;
        var served = new SyncStore(_store, backend, genesis.ChainId);
        Backups = StartWatched("backups", BackupServerActor.Props(served, Checksums.Stored!, _epochs.Known.LimitsIn, _served, LastBackup));
        Feed = StartWatched("feed", FeedActor.Props(ClusterFeed, Consensus));
    }

    /// <summary>Call it after <see cref="Start"/>.</summary>
    public OwnReplica OpenToHost(NodeObserver node) => new(_executor, _epochs.Known, _executed, Checksums, node, Time);

    public ValueTask StopAsync() => new(opened.Environment.StopSystemAsync(_system));

    /// <inheritdoc cref="IStateBackend.SaveForRestart"/>
    public void SaveState() => _backend?.SaveForRestart();

    /// <summary>Closes the state's files. Call it after <see cref="StopAsync"/>.</summary>
    public void Dispose()
    {
        _hangFiles?.Dispose();
        Checksums.Stored!.Dispose();
        _backend?.Dispose();
    }

    private ReplicatedState CreateState(IStateMachine stateMachine) =>
        new(stateMachine, genesis.Limits, genesis.ChainId, _epochs.ClientKeys is { } keys ? keys.Verify : null)
        {
            VersionIn = epoch => _epochs.Known.Chain.Find(epoch)?.StateMachineVersion ?? 1,
            LimitsIn = _epochs.Known.LimitsIn,
            Inspector = { Names = () => _epochs.Known.Names },
            Clock = Time,
        };

    private void PrepareGuard(RequestGuard guard, IStateMachine stateMachine)
    {
        guard.SkipsReadsOf = new PastBlocks(_store.CommittedHeight, Time).Contains;
        if (!opened.Environment.WatchesExecutor || settings.Durability == Durability.Memory)
            return;
        _hangFiles = new HangFiles(settings.DataDirectory, stateMachine, _system.Log);
        _hangFiles.Attach(guard, _epochs.Known.Names, Time);
        Counters.Bans = guard.Bans;
    }

    private IStateBackend OpenBackend(ReplicatedState state)
    {
        if (state.Stored is null)
            return new HeapState(state, genesis.ChainId, _store.Snapshots) { SnapshotDamaged = WarnOfDamage };
        var disk = opened.Environment.OpenStateDisk(settings);
        return new StoredState(new StoredState.Setup(state, genesis.ChainId, _store, disk, settings.State.IsOnDisk)
        {
            Runtime = opened.Runtime,
            HasPeers = _epochs.Now.HasPeers,
            SnapshotDamaged = WarnOfDamage,
            Passes = settings.State.Passes ?? (_ => { }),
            BatchCommands = settings.State.BatchCommands,
        });

        void WarnOfDamage(Height height) => _system.Log.Warning("the snapshot at height {0} is damaged", height.Number);
    }

    private void StartWatch(Action<string> failed)
    {
        _watch = _system.ActorOf(NodeWatch.Props(failed), "watch");
        _system.EventStream.Subscribe(_watch, typeof(Error));
        _ = WatchSystemAsync();

        async Task WatchSystemAsync()
        {
            await _system.WhenTerminated;
            failed("the consensus actor system terminated");
        }
    }

    private IActorRef StartWatched(string name, Props props)
    {
        var actor = _system.ActorOf(props, name);
        _watch.Tell(new NodeWatch.Guard(actor));
        return actor;
    }

    private IActorRef StartGateway(CurrentEpoch current, Func<StatusInquiry, NodeStatus> describe)
    {
        Accounts.Gateways = current.Committee.Size;
        var props = GatewayActor.Props(new GatewaySetup
        {
            Chain = genesis.ChainId,
            Epoch = current.Committee.Epoch,
            Signer = current.StatementSigner,
            Limits = current.Configuration.Limits,
            Accounts = Accounts,
            MaxPendingCommands = settings.Gateway.MaxPendingCommands,
            MaxPendingBytes = settings.Gateway.MaxPendingBytes,
            Height = _executed,
            DescribeNode = describe,
            RecordsMetrics = settings.RecordsMetrics,
            Traces = _traces,
            Time = Time,
        });
        return StartWatched("gateway", props.WithDispatcher(ConsensusSystem.ConsensusDispatcher));
    }

    private IActorRef StartPeers(CurrentEpoch current)
    {
        var props = PeersActor.Props(new PeersActor.Setup(
            current.Committee,
            current.Signer,
            VerifyHandshake,
            _epochs.PeersIn(_epochs.Now),
            address => ConsensusSystem.Resolve(_system, address),
            _store,
            Links)
        {
            IsConnected = peer => ConsensusSystem.IsConnected(_system, peer),
            HasOldKey = peer => _epochs.Now.Renewing.Contains(peer),
            History = _epochs.Now.Latest.Limits.HistoryId,
            Published = snapshot => _latestPeers = snapshot,
            Observers = () => _epochs.Now.Observers,
            Features = LinkFeatures.Checksums | (settings.SpreadAbove > 0 ? LinkFeatures.Lanes : LinkFeatures.None),
        });
        var peers = StartWatched("peers", props.WithDispatcher(ConsensusSystem.ConsensusDispatcher).WithMailbox(ConsensusSystem.Mailbox));
        ConsensusSystem.WhenConnectionEnds(_system, peer => peers.Tell(new PeersActor.ConnectionEnded(peer)));
        return peers;
    }

    private IActorRef StartSnapshots(CurrentEpoch current, IStateBackend backend, IActorRef peers, Archiver? archive)
    {
        var props = SnapshotActor.Props(new SnapshotSetup
        {
            Committee = current.Committee,
            Signer = current.StatementSigner,
            Verifier = current.Verifier,
            Membership = _epochs.Known,
            Store = _store,
            Backend = backend,
            Served = _served,
            Archive = archive,
            Checksums = Checksums,
            Peers = peers,
        });
        return StartWatched("snapshots", props.WithDispatcher(ConsensusSystem.WriterDispatcher).WithMailbox(ConsensusSystem.Mailbox));
    }

    private Archiver? StartArchive()
    {
        if (opened.Archive is not { } store)
            return null;
        store.Checksums = Checksums.Stored;
        StartWatched("archive", ActorProps.Of(() => new ArchiveActor(store)).WithDispatcher(ConsensusSystem.WriterDispatcher));
        return store.Archiver;
    }

    private (IActorRef Executor, IActorRef? Watch) StartExecutor(
        ReplicatedState state, IStateBackend backend, string build, IActorRef gateway, IActorRef snapshots)
    {
        var setup = new ExecutorSetup
        {
            State = state,
            Backend = backend,
            Unnamed = opened.Unnamed,
            CommandBudget = Accounts.Commands,
            Height = _executed,
            Checksums = Checksums,
            Build = build,
            IsStopping = () => shutdown.HasBegun,
            Store = _store,
            StoreKeepsBlocks = settings.Durability != Durability.Memory,
            HasPeers = _epochs.Now.HasPeers,
            Gateway = gateway,
            Snapshots = snapshots,
            Counters = Counters,
            Traces = _traces,
            Time = Time,
        };
        var executor = StartWatched("executor", ExecutorActor.Props(setup).WithDispatcher(ConsensusSystem.ExecutorDispatcher));
        if (!opened.Environment.WatchesExecutor)
            return (executor, null);
        var timeout = settings.ExitAfterHungRead is { } exit ? new ReadTimeout(settings.HungReadTimeout, exit) : null;
        var hangs = new HangWatch(state.Guard.Running, state.Inspector.Names, timeout, _system.Log);
        return (executor, StartWatched("hangs", ActorProps.Of(() => new ExecutorWatchActor(executor, setup, hangs))));
    }

    private IActorRef StartProofs(CurrentEpoch current, IStateBackend backend, IStateMachine stateMachine)
    {
        var props = ProofActor.Props(new ProofActor.Setup(
            stateMachine as IProvableState,
            genesis.ChainId,
            current.Committee.Epoch,
            current.StatementSigner,
            _store.Snapshots,
            _epochs.Known.LimitsIn,
            backend));
        return StartWatched("proofs", props.WithDispatcher(ConsensusSystem.WriterDispatcher));
    }

    private IActorRef StartSync(CurrentEpoch current, IStateBackend backend, IActorRef peers)
    {
        var props = SyncActor.Props(new SyncSetup
        {
            Self = opened.Self,
            Chain = genesis.ChainId,
            Settings = settings.Sync,
            Membership = _epochs.Known,
            Store = _store,
            Backend = backend,
            Served = _served,
            Peers = peers,
            Counters = Counters,
        });
        return StartWatched("sync", props.WithMailbox(ConsensusSystem.Mailbox));
    }

    private IActorRef StartChecksums(CurrentEpoch current, IStateBackend backend, IActorRef peers)
    {
        var props = ChecksumActor.Props(new ChecksumActor.Setup(opened.Self, current.Committee, Checksums, backend, peers, _epochs.Known));
        return StartWatched("checksums", props.WithDispatcher(ConsensusSystem.WriterDispatcher).WithMailbox(ConsensusSystem.Mailbox));
    }

    private IActorRef StartCrypto(CurrentEpoch current, IActorRef peers, IActorRef sync, IActorRef snapshots, IActorRef checksums)
    {
        var decoder = new WireDecoder(
            genesis.ChainId, replica => _epochs.Now.Table.MaySpeak(replica), _epochs.Known.LimitsIn, genesis.Limits.Largest);
        var props = CryptoActor.Props(new CryptoSetup
        {
            Decoder = decoder,
            Epoch = current.Committee.Epoch,
            Verifier = current.Verifier,
            Peers = peers,
            Sync = sync,
            Snapshots = snapshots,
            Checksums = checksums,
            Accounts = Accounts,
            Counters = Counters,
            Time = Time,
        });
        return StartWatched(
            ConsensusSystem.EntryActor, props.WithDispatcher(ConsensusSystem.CryptoDispatcher).WithMailbox(ConsensusSystem.Mailbox));
    }

    private ReplicaEpochs CreateEpochs(CurrentEpoch current, IActorRef peers, IReadOnlyList<IActorRef> informed)
    {
        var transitions = new EpochTransitions(opened.Self, genesis, _epochs, _system, peers, VerifyHandshake, ClientSignatures);
        return new ReplicaEpochs(_epochs.Factory, _store, opened.Self, current, informed, transitions.OnBegun, transitions.Refresh)
        {
            Warn = line => opened.System.Log.Error("{0}", line),
            Note = line => opened.System.Log.Warning("{0}", line),
            Expected = _epochs.Now.Prepared?.Committee,
            Owners = () => NodeOwners.Of(_system),
        };
    }

    /// <summary>
    /// A connection that was opened before a peer's new keys were known carries no blocks, so it is closed once the peer uses those keys.
    /// </summary>
    private bool VerifyHandshake(ReplicaId replica, ReadOnlyMemory<byte> message, Signature signature)
    {
        var isValid = _epochs.Known.VerifyPeer(replica, message, signature);
        if (isValid && _epochs.PeersIn(_epochs.Now).FirstOrDefault(known => known.Replica == replica) is { } peer)
            ConsensusSystem.Reconsider(_system, peer);
        return isValid;
    }
}
