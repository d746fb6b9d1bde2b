using Akka.Actor;
using Akka.Event;
using HotStuff.Cluster.Clients;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <content>Actor wiring and callbacks.</content>
public sealed partial class ReplicaNode
{
    private void StartActors(NodeSettings settings, Genesis genesis, IStateMachine stateMachine, Func<Replica, EffectFilter>? misbehave)
    {
        var (current, replica) = _epochs.Begin();
        var (committee, verifier) = (current.Configuration.Committee, current.Verifier);
        _clientSignatures = _epochs.ClientKeys is { } clientKeys
            ? new ClientSignatures(current.Signer, verifier, clientKeys, () => _executed.Value)
            : null;
        var state = new ReplicatedState(
            stateMachine, genesis.Limits, genesis.ChainId, _epochs.ClientKeys is { } keys ? keys.Verify : null)
        {
            VersionIn = _epochs.VersionIn,
            LimitsIn = _epochs.Known.LimitsIn,
            Clock = TimeProvider.System,
        };

        _stored = state.Stored is null ? null : OpenStoredState(state, settings);
        var served = new Sync.ServedCheckpoints(TimeProvider.System);
        var traces = CommandTraces.Create(settings.Traces, _self);
        var watch = _system.ActorOf(NodeWatch.Props(End), "watch");
        _system.EventStream.Subscribe(watch, typeof(Error));
        _ = _system.WhenTerminated.ContinueWith(_ => End("the consensus actor system terminated"), TaskScheduler.Default);
        var gateway = Start("gateway", GatewayActor.Props(new GatewayActor.Setup(
            genesis.ChainId, current.Signer, settings.Gateway.MaxPendingCommands, settings.Gateway.MaxPendingBytes, DescribeNode, traces)
        {
            SignedCommands = genesis.Limits.SignedCommands,
            Replicas = committee.Size,
            Limits = current.Configuration.Limits,
            Height = _executed,
            RecordsMetrics = settings.RecordsMetrics,
            Epoch = committee.Epoch,
        }).WithDispatcher(ConsensusSystem.ConsensusDispatcher));
        var peers = Start("peers", PeersActor.Props(new PeersActor.Setup(
            committee,
            current.Signer,
            VerifyHandshake,
            _epochs.Peers,
            address => ConsensusSystem.Resolve(_system, address),
            _store,
            _links)
        {
            IsConnected = IsConnected,
            HasOldKey = _epochs.HasOldKey,
            Features = LinkFeatures.Fragments | (settings.SpreadAbove > 0 ? LinkFeatures.Lanes : LinkFeatures.None),
        }).WithDispatcher(ConsensusSystem.ConsensusDispatcher).WithMailbox(ConsensusSystem.Mailbox));
        ConsensusSystem.WhenConnectionEnds(_system, peer => peers.Tell(new PeersActor.ConnectionEnded(peer)));
        var snapshots = Start("snapshots", SnapshotActor.Props(new SnapshotSetup
        {
            Committee = committee,
            Signer = current.Signer,
            Verifier = verifier,
            LimitsIn = _epochs.Known.LimitsIn,
            Store = _store,
            Stored = _stored,
            Served = served,
            Peers = peers,
        }).WithDispatcher(ConsensusSystem.WriterDispatcher).WithMailbox(ConsensusSystem.Mailbox));
        var executor = Start("executor", ExecutorActor.Props(new ExecutorSetup
        {
            Chain = genesis.ChainId,
            State = state,
            Stored = _stored,
            Height = _executed,
            Store = _store,
            StoreKeepsBlocks = settings.Durability != Durability.Memory,
            HasPeers = committee.Size > 1,
            Gateway = gateway,
            Snapshots = snapshots,
            Counters = _counters,
            Traces = traces,
            Time = TimeProvider.System,
        }).WithDispatcher(settings.State.IsOnDisk ? ConsensusSystem.DiskExecutorDispatcher : ConsensusSystem.ExecutorDispatcher));
        var proofs = Start("proofs", ProofActor.Props(new ProofActor.Setup(
            stateMachine as IProvableState, genesis.ChainId, committee.Epoch, current.Signer, _store.Snapshots, _epochs.Known.LimitsIn)
        {
            Checkpoints = _stored?.Checkpoints,
        }).WithDispatcher(ConsensusSystem.WriterDispatcher));
        gateway.Tell(new GatewayActor.ExecutorReady(executor) { Proofs = proofs });
        var pacemaker = Start("pacemaker", PacemakerActor.Props().WithDispatcher(ConsensusSystem.ConsensusDispatcher));
        var sync = Start("sync", SyncActor.Props(new SyncSetup
        {
            Self = _self,
            Chain = genesis.ChainId,
            Settings = settings.Sync.FitTo(settings.SpreadAbove, committee.Size),
            Store = _store,
            Peers = peers,
            Counters = _counters,
            VerifierOf = _epochs.Known.VerifierOf,
            LimitsIn = _epochs.Known.LimitsIn,
            Checkpoints = _stored?.Checkpoints,
            Served = served,
        })
            .WithMailbox(ConsensusSystem.Mailbox));
        executor.Tell(new ExecutorActor.SyncReady(sync));
        var crypto = Start(ConsensusSystem.EntryActor, CryptoActor.Props(new CryptoActor.Setup(
            new WireDecoder(genesis.ChainId, _epochs.Known.MaySpeak, _epochs.Known.LimitsIn, genesis.Limits.Largest),
            verifier,
            peers,
            sync,
            snapshots,
            _counters)
        {
            Epoch = committee.Epoch,
        })
            .WithDispatcher(ConsensusSystem.CryptoDispatcher)
            .WithMailbox(ConsensusSystem.Mailbox));
        var writer = settings.Durability == Durability.Fsync
            ? Start("writer", WriterActor.Props(_store).WithDispatcher(ConsensusSystem.WriterDispatcher))
            : null;
        _recorder?.Log = _system.Log;
        var consensus = Start("consensus", ConsensusActor.Props(new ConsensusSetup
        {
            Replica = replica,
            Verifier = verifier,
            Store = _store,
            Peers = peers,
            Crypto = crypto,
            Pacemaker = pacemaker,
            Executor = executor,
            Sync = sync,
            Gateway = gateway,
            Writer = writer,
            Filter = misbehave?.Invoke(replica),
            Counters = _counters,
            Traces = traces,
            Epochs = new ReplicaEpochs(
                _epochs.Factory,
                _store,
                _self,
                current,
                [crypto, snapshots, gateway, proofs],
                now => OnEpoch(now, peers),
                next => OnInvited(next, peers)),
            Misbehave = misbehave,
            Recorder = _recorder,
            RecordsMetrics = settings.RecordsMetrics,
            Driver = new DriverSettings(settings.SpreadAbove, settings.ViewsInTimeout),
            ExecutesQuickly = stateMachine is KeyValueStore && !settings.State.IsOnDisk,
            Stored = _stored,
        })
            .WithDispatcher(ConsensusSystem.ConsensusDispatcher)
            .WithMailbox(ConsensusSystem.Mailbox));
        _gateway = gateway;
        _consensus = consensus;
        _feed = Start("feed", FeedActor.Props(Feed, consensus));

        IActorRef Start(string name, Props props)
        {
            var actor = _system.ActorOf(props, name);
            watch.Tell(new NodeWatch.Guard(actor));
            return actor;
        }
    }

    private StoredState OpenStoredState(ReplicatedState state, NodeSettings settings)
    {
        IStateDisk disk = settings.Durability == Durability.Memory
            ? new MemoryDisk()
            : new RocksDisk(Path.GetFullPath(Path.Combine(settings.DataDirectory, "state")), settings.State.CacheBytes);
        return new StoredState(new StoredState.Setup(state, Genesis.ChainId, _store, disk, settings.State.IsOnDisk)
        {
            HasPeers = Configuration.Committee.Size > 1,
            Passes = settings.State.Passes ?? (_ => { }),
        });
    }

    private void OnEpoch(CurrentEpoch current, IActorRef peers)
    {
        var renewed = _epochs.Enter(current);
        _system.Log.Info(
            current.Configuration.Find(_self) is null
                ? "epoch {0} begins with {1}, and this replica only follows it"
                : "epoch {0} begins with {1}",
            current.Configuration.Epoch.Number,
            string.Join(", ", current.Configuration.Committee.Members));
        Link(peers, renewed, current.Signer);
        _clientSignatures?.Renew(current.Signer, current.Verifier);
    }

    private void OnInvited(EpochConfiguration? next, IActorRef peers)
    {
        if (next is not null)
            _epochs.Invite(next);
        Link(peers, [], _epochs.LatestSigner());
    }

    private void Link(IActorRef peers, IReadOnlyCollection<ReplicaId> renewed, IReplicaSigner signer)
    {
        ConsensusSystem.LetIn(_system, _epochs.Peers);
        peers.Tell(new PeersActor.Know(_epochs.Peers, renewed, signer, VerifyHandshake));
    }

    /// <summary>
    /// A connection that was opened before a peer's new keys were known carries no blocks, so it is closed once the peer uses those keys.
    /// </summary>
    private bool VerifyHandshake(ReplicaId replica, ReadOnlyMemory<byte> message, Signature signature)
    {
        var isValid = _epochs.Verify(replica, message, signature);
        if (isValid && _epochs.Peers.FirstOrDefault(known => known.Replica == replica) is { } peer)
            ConsensusSystem.Reconsider(_system, peer);
        return isValid;
    }

    /// <summary>Handles a new address of a peer or of this replica.</summary>
    private void OnMoved(AddressNotice notice)
    {
        _system.Log.Info("{0} is at {1} now", notice.Replica, notice.Address.At(notice.Address.Ports.Consensus));
        if (notice.Replica != _self)
            _consensus.Tell(new Invite(null));
    }
}
