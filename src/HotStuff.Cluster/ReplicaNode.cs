using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using HotStuff.Client;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.Storage;
using HotStuff.Transport;

namespace HotStuff.Cluster;

/// <summary>How a node stopped.</summary>
/// <param name="Failure">The one-line reason for a failure; null after a clean stop.</param>
public sealed record NodeExit(string? Failure);

/// <summary>
/// A complete replica: store, protocol, actors, peer and client ports, and management cluster membership. A process may host several.
/// </summary>
public sealed class ReplicaNode : IOperatedNode, IEpochNode, IAsyncDisposable
{
    private readonly NodeSettings _settings;
    private readonly OpenedNode _opened;
    private readonly IStateMachine _stateMachine;
    private readonly NodeShutdown _shutdown;
    private readonly NodeActors _actors;
    private readonly ClientPort _clientPort;
    private readonly OpsMembership _ops;
    private readonly StatusReporter _status;
    private readonly EpochOperations _epochOperations;
    private volatile bool _paused;

    private ReplicaNode(NodeSettings settings, Genesis genesis, OpenedNode opened, IStateMachine machine, IReadOnlyList<string>? loggers)
    {
        _settings = settings;
        _stateMachine = machine;
        Genesis = genesis;
        _opened = opened;
        _shutdown = new NodeShutdown(opened.Signer, opened.Runtime);
        _actors = new NodeActors(settings, genesis, opened, _shutdown);
        _clientPort = new ClientPort(settings, genesis, opened);
        _ops = new OpsMembership(settings, opened.Self, opened.Epochs, loggers, () => _shutdown.HasBegun);
        _status = new StatusReporter(settings, genesis, opened, _actors, _clientPort, _ops, _shutdown);
        _epochOperations = new EpochOperations(
            settings, opened.Self, opened.Epochs, opened.Signer, opened.System, () => _actors.LatestPeers);
        _actors.ChangeDropped = dropped => _epochOperations.OnDropped(dropped, _actors.Consensus);
        opened.Epochs.Keys.KeyFilesChanged = (line, isProblem) =>
            Log.Log(isProblem ? LogLevel.WarningLevel : LogLevel.InfoLevel, cause: null, "{0}", line);
        if (opened.Signer is { } signer)
            SignerLog.Attach(signer, Log);
    }

    /// <summary>Completes when the node has stopped, on request or because of a failure.</summary>
    public Task<NodeExit> WhenStopped => _shutdown.WhenStopped;

    internal NodeCounters Counters => _actors.Counters;

    /// <inheritdoc/>
    public ReplicaId Self => _opened.Self;

    /// <inheritdoc/>
    public Genesis Genesis { get; }

    internal EpochConfiguration Configuration => _opened.Epochs.Now.Current;

    internal Validator Description => _opened.Epochs.Self;

    internal LinkCounters Links => _actors.Links;

    internal OpsSystem? Ops => _ops.Current;

    NodeCounters IOperatedNode.Counters => Counters;

    EpochConfiguration IOperatedNode.Configuration => Configuration;

    Validator IOperatedNode.Description => Description;

    LinkCounters IOperatedNode.Links => Links;

    IReadOnlyList<Evidence> IOperatedNode.Evidence => Evidence;

    ClusterFeed IOperatedNode.Feed => Feed;

    OpsSystem? IManagedNode.Ops => Ops;

    string? IManagedNode.WhyNoMembership => _ops.WhyNot;

    /// <inheritdoc/>
    public bool IsPaused => _paused;

    internal IReadOnlyList<Evidence> Evidence => _opened.Store.Evidence;

    internal ClusterFeed Feed => _actors.ClusterFeed;

    ActorSystem IOperatedNode.ConsensusSystem => _opened.System;

    OwnerNames IOperatedNode.Owners => NodeOwners.Of(_opened.System);

    string? IOperatedNode.SignerProblem => _opened.Signer?.Problem;

    string? IOperatedNode.LastVoteProblem => _opened.LastVote?.Problem;

    bool IOperatedNode.WouldMoveToDisk =>
        !_settings.State.IsOnDisk && NodeStartup.PlaceState(_settings, _opened.Epochs.Now, _stateMachine).State.IsOnDisk;

    OwnClients IOperatedNode.OwnClients { get; } = new();

    string? IOperatedNode.DataDirectory => _settings.Durability == Durability.Memory ? null : _settings.DataDirectory;

    ArchiveStatus? IOperatedNode.Archive => _opened.Archive?.Status;

    long IOperatedNode.LastBackupSeconds => _actors.LastBackup.UnixSeconds;

    InspectedReplica? IOperatedNode.Inspected => _actors.Inspected;

    ConcurrentDictionary<Expiring, Func<DateTimeOffset>> IOperatedNode.Expiries { get; } = [];

    string IEpochNode.KeyFile => _epochOperations.KeyFile;

    EpochNeighbours IEpochNode.Neighbours => _epochOperations.Neighbours;

    IReadOnlyList<UnverifiedMember> IEpochNode.Founders => Genesis.Founders;

    Genesis IEpochNode.RecentGenesis => _opened.Epochs.Now.RecentGenesis;

    bool IEpochNode.IsRemoved => _opened.Epochs.Now.IsRemoved;

    Validator IEpochNode.Locate(Validator validator) =>
        validator.Replica == Self ? Description : _opened.Epochs.Addresses.Present(validator);

    private ILoggingAdapter Log => _opened.System.Log;

    /// <summary>Starts a node; it is serving clients on return.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="genesis">The chain and its validators.</param>
    /// <param name="signer">This replica's keys.</param>
    /// <param name="stateMachine">A state machine in its initial state. The node takes ownership.</param>
    /// <param name="cancellation">Cancels the start.</param>
    /// <exception cref="HotStuffException">A setting does not fit, a port is in use, or the data directory is unusable.</exception>
    public static Task<ReplicaNode> StartAsync(
        NodeSettings settings,
        Genesis genesis,
        ReplicaSigner signer,
        IStateMachine stateMachine,
        CancellationToken cancellation = default) =>
        StartAsync(settings, genesis, signer, stateMachine, loggers: null, cancellation: cancellation);

    /// <summary>Also takes the class names of Akka loggers, a Byzantine behaviour, and a wrapper of the store.</summary>
    internal static async Task<ReplicaNode> StartAsync(
        NodeSettings settings,
        Genesis genesis,
        IReplicaSigner signer,
        IStateMachine stateMachine,
        IReadOnlyList<string>? loggers = null,
        Func<Replica, EffectFilter>? misbehave = null,
        Func<IReplicaStore, IReplicaStore>? wrap = null,
        CancellationToken cancellation = default)
    {
        var node = await StartCheckedAsync(
            NodeEnvironment.Real, _ => { }, settings, genesis, signer, stateMachine, loggers, misbehave, wrap, cancellation);
        try
        {
            node.JoinOps();
            return node;
        }
        catch
        {
            await node.StopAsync();
            throw;
        }
    }

    /// <summary>Lets a host check this replica's ports, as given by the stored epoch, before the replica contacts its peers.</summary>
    /// <remarks>The node is not in the management cluster before <see cref="JoinOps"/>.</remarks>
    internal static async Task<ReplicaNode> StartCheckedAsync(
        NodeEnvironment environment,
        Action<ReplicaAddress> check,
        NodeSettings settings,
        Genesis genesis,
        IReplicaSigner signer,
        IStateMachine stateMachine,
        IReadOnlyList<string>? loggers,
        Func<Replica, EffectFilter>? misbehave,
        Func<IReplicaStore, IReplicaStore>? wrap,
        CancellationToken cancellation)
    {
        var opened = await NodeStartup.OpenAsync(environment, settings, genesis, signer, stateMachine, loggers, wrap, check, cancellation);
        var placed = NodeStartup.PlaceState(settings, opened.Epochs.Now, stateMachine);
        var node = new ReplicaNode(placed, genesis, opened, stateMachine, loggers);
        try
        {
            await node.StartPartsAsync(misbehave, cancellation);
            return node;
        }
        catch
        {
            await node.StopAsync();
            throw;
        }
    }

    /// <summary>Stops serving clients, leaves the management cluster, stops all actors and closes the store.</summary>
    public Task StopAsync()
    {
        _shutdown.Begin(failure: null);
        return _shutdown.WhenStopped;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StopAsync();

    internal Task<NodeReport> ReportAsync(bool withDigest, CancellationToken cancellation) => _status.ReportAsync(withDigest, cancellation);

    internal Task<PeersSnapshot> PeersAsync(CancellationToken cancellation) => _status.PeersAsync(cancellation);

    internal IReadOnlyList<BlockDescription> Blocks(int most) => BlockListing.Newest(_opened.Store, _actors.Record.Value, most);

    internal IOwnReplica OpenToHost(NodeObserver observer) => _actors.OpenToHost(observer);

    internal long ClientDisconnects(ClientDisconnect reason) => _clientPort.Disconnects(reason);

    /// <inheritdoc/>
    public void Pause()
    {
        _paused = true;
        _actors.Consensus.Tell(new OperatorRequest.Pause());
    }

    /// <inheritdoc/>
    public void Resume()
    {
        _paused = false;
        _actors.Consensus.Tell(new OperatorRequest.Resume());
    }

    /// <inheritdoc/>
    public void GiveUpView() => _actors.Consensus.Tell(new OperatorRequest.TimeOutView());

    /// <inheritdoc/>
    /// <exception cref="SettingsException">The port cannot be bound.</exception>
    public bool JoinOps() => _ops.Join(_actors.Feed);

    internal Objection? Propose(NextEpoch next) => _epochOperations.Propose(next, _actors.Consensus);

    Task<NodeReport> IOperatedNode.ReportAsync(bool withDigest, CancellationToken cancellation) => ReportAsync(withDigest, cancellation);

    void IOperatedNode.Found(Epoch epoch) => _actors.Consensus.Tell(new ReplicaEvent.Founded(epoch));

    Task<PeersSnapshot> IOperatedNode.PeersAsync(CancellationToken cancellation) => PeersAsync(cancellation);

    IReadOnlyList<BlockDescription> IOperatedNode.Blocks(int most) => Blocks(most);

    long IOperatedNode.ClientDisconnects(ClientDisconnect reason) => ClientDisconnects(reason);

    Objection? IEpochNode.Propose(NextEpoch next) => Propose(next);

    (NextEpoch Approved, string? NewKeyFile) IEpochNode.Approve(NextEpoch next, string file) => _epochOperations.Approve(next, file);

    IEpochReplicas IEpochNode.Replicas => _epochOperations.Replicas;

    /// <summary>Waits until consensus and executor have answered; false if the node stops first.</summary>
    internal Task<bool> HasStartedAsync() => _status.HasStartedAsync();

    /// <summary>Marks the status as stopping, while the services above the node shut down first.</summary>
    internal void AnnounceShutdown() => _shutdown.Announce();

    private async Task StartPartsAsync(Func<Replica, EffectFilter>? misbehave, CancellationToken cancellation)
    {
        var background = new BackgroundTasks(_opened.Runtime);
        try
        {
            _actors.Start(_stateMachine, misbehave, inquiry => _status.DescribeToClient(this, inquiry), _shutdown.Begin);
            var discovery = new PeerDiscovery(_settings, _opened, _actors.Consensus);
            await _clientPort.OpenAsync(_actors, _epochOperations, _shutdown.Begin, cancellation);
            background.Start(stopping => discovery.RunAsync(PeersAsync, stopping));
            background.Start(stopping => _epochOperations.ExpireDraftsAsync(_actors.Consensus, stopping));
            background.Start(stopping => NodeMemory.KeepAsync(_settings, Genesis, _opened.Epochs, stopping));
            var time = _opened.Runtime.Time;
            if (_opened.LastVote is { } lastVote)
                background.Start(stopping => lastVote.KeepAsync(time, stopping));
            background.Start(new HealthLog(new NodeObserver(this, time), Log, time).RunAsync);
        }
        finally
        {
            _shutdown.SetSteps(
                background.DisposeAsync, _clientPort.CloseAsync, _ops.LeaveAsync, _actors.StopAsync, SaveStateAsync, CloseStoresAsync);
        }
    }

    private ValueTask SaveStateAsync()
    {
        if (_shutdown.IsClean && _settings.Durability != Durability.Memory)
            _actors.SaveState();
        return ValueTask.CompletedTask;
    }

    private ValueTask CloseStoresAsync()
    {
        _actors.Dispose();
        _opened.LastVote?.Update(isStopping: true);
        _opened.Store.Dispose();
        _opened.Recorder?.Dispose();
        return ValueTask.CompletedTask;
    }
}
