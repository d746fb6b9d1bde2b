using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using HotStuff.Cluster.Clients;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Signer;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>How a node stopped.</summary>
/// <param name="Failure">The one-line reason for a failure; null after a clean stop.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeExit(string? Failure);

/// <summary>
/// A complete replica: store, protocol, actors, peer and client ports, and management cluster membership. A process may host several.
/// </summary>
public sealed partial class ReplicaNode : IAsyncDisposable
{
    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<NodeExit> _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long _started = TimeProvider.System.GetTimestamp();
    private readonly NodeCounters _counters = new();
    private readonly LinkCounters _links = new();
    private readonly ExecutedHeight _executed = new();
    private readonly ReplicaId _self;
    private readonly IReplicaStore _store;
    private readonly ActorSystem _system;
    private readonly NodeEpochs _epochs;
    private readonly NodeSettings _settings;
    private readonly IReadOnlyList<string>? _loggers;
    private readonly SignerLink? _signer;
    private ClientSignatures? _clientSignatures;
    private readonly CancellationTokenSource _ending = new();
    private Task _background = Task.CompletedTask;
    private ClientListener? _listener;
    private StepRecorder? _recorder;
    private StoredState? _stored;
    private int _stopping;
    private volatile bool _saysItStops;

    private ReplicaNode(
        ReplicaId self,
        Genesis genesis,
        NodeSettings settings,
        IReplicaStore store,
        ActorSystem system,
        NodeEpochs epochs,
        IReadOnlyList<string>? loggers)
    {
        _epochs = epochs;
        _self = self;
        Genesis = genesis;
        _settings = settings;
        _store = store;
        _system = system;
        _loggers = loggers;
        _signer = (epochs.Signer as RemoteSigner)?.Link;
        epochs.KeyFilesChanged = (line, isProblem) =>
            system.Log.Log(isProblem ? LogLevel.WarningLevel : LogLevel.InfoLevel, cause: null, "{0}", line);
        WatchSigner();
    }

    /// <summary>Completes when the node has stopped, on request or because of a failure.</summary>
    public Task<NodeExit> WhenStopped => _stopped.Task;

    /// <summary>The node's counters.</summary>
    public NodeCounters Counters => _counters;

    /// <summary>Starts a node; it is serving clients on return.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="genesis">The chain and its validators.</param>
    /// <param name="signer">This replica's keys.</param>
    /// <param name="stateMachine">A state machine in its initial state. The node takes ownership.</param>
    /// <param name="loggers">Class names of Akka loggers; null for the console.</param>
    /// <param name="misbehave">Makes the replica Byzantine, for demonstrations; null for an honest one.</param>
    /// <param name="wrap">Optionally wraps the opened store, for tests. The node disposes the wrapper.</param>
    /// <param name="cancellation">Cancels the start.</param>
    /// <exception cref="SettingsException">A setting is invalid or does not fit the chain, or a port is in use.</exception>
    /// <exception cref="StoreException">The data directory cannot be used.</exception>
    public static Task<ReplicaNode> StartAsync(
        NodeSettings settings,
        Genesis genesis,
        IReplicaSigner signer,
        IStateMachine stateMachine,
        IReadOnlyList<string>? loggers = null,
        Func<Replica, EffectFilter>? misbehave = null,
        Func<IReplicaStore, IReplicaStore>? wrap = null,
        CancellationToken cancellation = default) =>
        StartCheckedAsync(_ => { }, settings, genesis, signer, stateMachine, loggers, misbehave, wrap, cancellation);

    /// <summary>Lets a host check this replica's ports, as given by the stored epoch, before the replica contacts its peers.</summary>
    internal static async Task<ReplicaNode> StartCheckedAsync(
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
        if (settings.Protocol is { } protocol && protocol != genesis.Protocol)
            throw new SettingsException($"hotstuff.protocol is '{protocol}'; allowed on this chain: {genesis.Protocol}, any");
        if (settings.RehearsalFile is { } rehearsal)
            throw SettingsReader.Refused("rehearsal-file", rehearsal, "nothing, because only a program with a .NET host can rehearse");
        if (settings.State.IsOnDisk && stateMachine is not IStoredMachine)
            throw SettingsReader.Refused("state.store", "disk", $"memory, because {stateMachine.GetType().Name} is no StoredStateMachine");
        if (settings.State.IsOnDisk && settings.Durability == Durability.Memory)
            throw SettingsReader.Refused("state.store", "disk", "memory, because durability is memory");
        var next = settings.NextEpochFile is { } file ? NextEpoch.Load(file) : null;
        if (settings.MovedTo is null && genesis.Committee.Contains(signer.Replica))
            RequireKnownAddress(settings.Consensus, AddressOf(genesis.Validators[signer.Replica.Index]));
        var opened = ReplicaStores.Open(
            settings.Durability == Durability.Memory ? null : settings.DataDirectory,
            settings.Durability,
            genesis.ChainId,
            signer.Replica,
            genesis.Limits);
        var store = wrap is null ? opened : wrap(opened);
        ActorSystem system;
        NodeEpochs epochs;
        StepRecorder? recorder = null;
        string? warmedUp = null;
        try
        {
            recorder = settings.RecordFile is { } recordFile ? new StepRecorder(recordFile) : null;
            epochs = NodeEpochs.Open(settings, genesis, signer, store, next?.Configuration, stateMachine.LatestVersion);
            RequireKnownAddress(settings.Consensus, AddressOf(epochs.Self));
            check(epochs.Self.Address);
            // A replica that has voted before skips the warm-up, because the other replicas are waiting for it.
            if (settings.WarmUp > TimeSpan.Zero && store.LoadRecord() is null)
                warmedUp = await WarmUp.RunAsync(settings, genesis, cancellation);
            await epochs.LookAheadAsync(() => AskEpochsAsync(settings, genesis, cancellation));
            system = ConsensusSystem.Start(
                settings,
                AddressOf(epochs.Self),
                epochs.Peers,
                genesis.Limits.Largest,
                () => epochs.MaxFrameBytes,
                replicaAt => new ReplicaSecurity(
                    settings.Tls, genesis.ChainId, epochs.Certificate, epochs.Verify, replicaAt, TimeProvider.System)
                {
                    MayKnowNoTls = genesis.Limits.Format.AllowsPlaintextFallback,
                },
                loggers);
        }
        catch
        {
            recorder?.Dispose();
            store.Dispose();
            throw;
        }

        if (warmedUp is not null)
            system.Log.Info("{0}", warmedUp);
        var node = new ReplicaNode(signer.Replica, genesis, settings, store, system, epochs, loggers) { _recorder = recorder };
        try
        {
            node.StartActors(settings, genesis, stateMachine, misbehave);
            await node.OpenPortsAsync(settings, genesis, cancellation);
        }
        catch
        {
            node._begun.SetResult();
            await node.StopAsync();
            throw;
        }

        node._begun.SetResult();
        return node;
    }

    /// <summary>Stops serving clients, leaves the management cluster, stops all actors and closes the store.</summary>
    public Task StopAsync()
    {
        End(null);
        return _stopped.Task;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StopAsync();
}
