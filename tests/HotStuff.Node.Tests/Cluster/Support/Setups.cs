using Akka.Actor;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateStore;
using HotStuff.Storage;
using HotStuff.Sync;

namespace HotStuff.Cluster.Tests;

/// <summary>
/// The setups of single actors, as <see cref="NodeActors"/> creates them in epoch 0. Messages to other actors are dropped, until a test
/// replaces these actors with probes.
/// </summary>
internal static class Setups
{
    private static readonly IActorRef Nobody = ActorRefs.Nobody;

    public static ConsensusSetup Consensus(TestValidators validators, Replica replica, IReplicaStore store, params Handover[] handovers)
    {
        var (known, verifier) = (new KnownEpochs(validators.Genesis, handovers), new MessageVerifier(validators.Genesis));
        var signer = validators.Signers[replica.Self.Index];
        var factory = new EpochFactory(
            NodeSettings.From(NodeConfiguration.Reference), store, known, _ => signer, clients: null, latestVersion: 1, HostRuntime.Default);
        var first = new CurrentEpoch(known.Now.Current, verifier, signer);
        return new()
        {
            Replica = replica,
            Verifier = verifier,
            Epochs = new ReplicaEpochs(factory, store, replica.Self, first, informed: [], begun: _ => { }, refreshPeers: () => { }),
            Membership = known,
            ChangeDropped = _ => { },
            Driver = default,
            Store = store,
            Backend = EmptyState(validators.Genesis, store),
            ExecutesQuickly = false,
            Peers = Nobody,
            Crypto = Nobody,
            Pacemaker = Nobody,
            Executor = Nobody,
            Sync = Nobody,
            Gateway = Nobody,
            ObserverRelay = Nobody,
            Writer = null,
            Filter = null,
            Misbehave = null,
            ReadIndex = new(),
            Record = new(),
            Owners = () => known.Names,
            Accounts = new Accounts(TimeProvider.System),
            Counters = new(),
            RecordsMetrics = true,
            Traces = null,
            Recorder = null,
        };
    }

    public static CryptoSetup Crypto(Genesis genesis) => new()
    {
        Decoder = new WireDecoder(genesis.Committee, genesis.Limits),
        Epoch = Epoch.Genesis,
        Verifier = new MessageVerifier(genesis),
        Peers = Nobody,
        Sync = Nobody,
        Snapshots = Nobody,
        Checksums = Nobody,
        Accounts = new Accounts(TimeProvider.System),
        Counters = new(),
        Time = TimeProvider.System,
    };

    public static GatewaySetup Gateway(Genesis genesis, IReplicaSigner signer, TimeProvider time) => new()
    {
        Chain = genesis.ChainId,
        Epoch = Epoch.Genesis,
        Signer = signer,
        Limits = genesis.Limits,
        Accounts = new Accounts(time),
        MaxPendingCommands = 1000,
        MaxPendingBytes = 1 << 20,
        Height = new(),
        DescribeNode = inquiry =>
            new() { Replica = signer.Replica, View = default, Leader = default, Committed = default, Executed = inquiry.Executed, Version = "described" },
        RecordsMetrics = true,
        Traces = null,
        Time = time,
    };

    public static ExecutorSetup Executor(Genesis genesis, ReplicatedState state, IReplicaStore store) => new()
    {
        State = state,
        Backend = new HeapState(state, genesis.ChainId, store.Snapshots),
        Height = new(),
        CommandBudget = new Accounts(TimeProvider.System).Commands,
        Checksums = new(),
        Build = "test",
        Store = store,
        StoreKeepsBlocks = false,
        HasPeers = false,
        Gateway = Nobody,
        Snapshots = Nobody,
        Counters = new(),
        Traces = null,
        Time = TimeProvider.System,
    };

    public static SnapshotSetup Snapshots(Genesis genesis, IReplicaSigner signer, IReplicaStore store) => new()
    {
        Committee = genesis.Committee,
        Signer = signer,
        Verifier = new MessageVerifier(genesis),
        Membership = new KnownEpochs(genesis, []),
        Store = store,
        Backend = EmptyState(genesis, store),
        Served = new ServedCheckpoints(TimeProvider.System),
        Checksums = new(),
        Peers = Nobody,
    };

    /// <summary>The setup of replica 0.</summary>
    public static SyncSetup Sync(Genesis genesis, IReplicaStore store, SyncSettings settings) => new()
    {
        Self = new ReplicaId(0),
        Chain = genesis.ChainId,
        Settings = settings,
        Membership = new KnownEpochs(genesis, []),
        Store = store,
        Backend = EmptyState(genesis, store),
        Served = new ServedCheckpoints(TimeProvider.System),
        Peers = Nobody,
        Counters = new(),
    };

    /// <summary>The backend of a key-value store that has executed nothing.</summary>
    public static HeapState EmptyState(Genesis genesis, IReplicaStore? store = null) =>
        new(new ReplicatedState(new KeyValueStore(), genesis.Limits), genesis.ChainId, store?.Snapshots ?? new MemorySnapshots());
}
