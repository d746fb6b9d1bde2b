using HotStuff.StateStore;
using HotStuff.Storage;
using HotStuff.Sync;

namespace HotStuff.Simulation;

/// <summary>A catch-up message in the simulated network.</summary>
/// <param name="Message">The request or response.</param>
/// <param name="Wanted">The protocol's fetch request that this message serves. It appears as the public
/// <see cref="Envelope.Message"/>.</param>
/// <param name="Epoch">The requester's epoch.</param>
/// <param name="Requester">Stands in for the link token, which keeps responses from reaching a twin or a restarted replica.</param>
internal sealed record SyncPacket(SyncMessage Message, Effect.FetchBlocks Wanted, Epoch Epoch, CatchUp Requester);

/// <summary>Runs the node's <see cref="CatchUp"/> and <see cref="SyncServer"/> for one replica, in place of its two sync actors.</summary>
internal sealed class SimulatedSync(SimulatedCluster cluster, SimulatedReplica replica) : IFetchStore
{
    private readonly Dictionary<Epoch, ServedDisk> _disks = [];
    private CatchUp? _catchUp;
    private RequestQueues<(ReplicaId From, SyncPacket Packet)>? _requests;
    private Effect.FetchBlocks _wanted = null!;
    private List<ReplicaId> _peers = [];
    private TimeSpan _wakeAt;

    /// <summary>Maximum block bytes in a response.</summary>
    public int MaxResponseBytes { get; set; } = 512 * 1024;

    /// <summary>Changes the responses while the replica is Byzantine.</summary>
    public LyingServer? Liar { get; set; }

    public Height CommittedHeight => new(replica.Committed.Count);

    /// <summary>The request timeout, scaled to the cluster's other timeouts.</summary>
    public static TimeSpan TimeoutOf(SimulatedCluster cluster) => 5 * cluster.Options.Pacemaker.FetchDelay;

    /// <summary>Drops all in-memory state.</summary>
    public void Crash()
    {
        _catchUp = null;
        _requests = null;
        _peers = [];
    }

    public void Fetch(Effect.FetchBlocks wanted)
    {
        _wanted = wanted;
        _catchUp ??= new CatchUp(new CatchUpSetup
        {
            Self = replica.Id,
            Store = this,
            History = () => new ChainHistory(replica.Epoch.Committee.Epoch, VerifierOf),
            LimitsIn = _ => SimulatedCheckpoints.Limits,
            MaxResponseBytes = MaxResponseBytes,
            RequestTimeout = TimeoutOf(cluster),
            MaxBlocks = 1_000_000,
            ParallelRequests = 4,
        });

        // Report crashed peers as disconnected. Peers behind a partition still count as connected, since a partition closes nothing.
        List<ReplicaId> peers = [.. cluster.Replicas.Where(peer => peer.IsUp && peer.Id != replica.Id).Select(peer => peer.Id).Distinct()];
        if (!peers.SequenceEqual(_peers))
            Post(new SyncInput.Connected(_peers = peers));
        Post(new SyncInput.FetchBlocks(wanted));
    }

    public void Receive(SyncPacket packet, ReplicaId from)
    {
        if (packet.Message is SyncResponse response)
        {
            if (packet.Requester == _catchUp)
                Handle(new SyncInput.Received(from, response));
            return;
        }

        var requests = _requests ??= new(request => Serve(request.From, request.Packet));
        if (!requests.TryAdd(from, (from, packet)))
            replica.Count(Refusal.OverBound);
        KeepServing(requests);
    }

    public Block? Find(BlockId id) => replica.Disk.Find(id);

    public void Put(IReadOnlyList<Block> blocks)
    {
        foreach (var block in blocks.Where(block => block.Height > CommittedHeight))
            replica.Disk.Keep(block);
    }

    public IPartialSnapshot BeginChunks(SnapshotManifest manifest, CheckpointClaim.Confirmed checkpoint) =>
        new MemorySnapshots().Fetch(manifest, checkpoint.Certificate);

    public void Discard(BlockId root)
    {
        // BeginChunks keeps nothing.
    }

    public Block? LastBlockOf(SnapshotManifest manifest, ProtocolLimits limits) => cluster.Checkpoints.At(manifest.Height).Block;

    public PageFetch? BeginPages(SnapshotManifest manifest) => null;

    /// <summary>Installs a fetched snapshot, which the simulator represents by its blocks.</summary>
    public void Restart(Block root)
    {
        replica.Disk.Restart(cluster.Checkpoints.ChainUpTo(root));
        DiskIn(root.Epoch).Restart(root.Height);
    }

    // Simulated replicas enter an epoch only through the end of the previous one, so they know no later epoch.
    private MessageVerifier? VerifierOf(Epoch epoch) => epoch <= replica.Epoch.Committee.Epoch ? cluster.Epochs.At(epoch).Verifier : null;

    private void Post(SyncInput input)
    {
        var life = _catchUp;
        cluster.Schedule(TimeSpan.Zero, () =>
        {
            if (life is not null && life == _catchUp)
                Handle(input);
        });
    }

    private void Handle(SyncInput input)
    {
        var life = _catchUp!;
        foreach (var effect in life.Handle(input, cluster.Now).TakeWhile(_ => life == _catchUp))
            Perform(life, effect);
    }

    private void Perform(CatchUp life, SyncEffect effect)
    {
        switch (effect)
        {
            case SyncEffect.Send send:
                Send(send.To, new SyncPacket(send.Request, _wanted, replica.Epoch.Committee.Epoch, life));
                break;
            case SyncEffect.WakeAt wake:
                _wakeAt = wake.Time;
                cluster.Schedule(wake.Time - cluster.Now, () =>
                {
                    if (life == _catchUp && wake.Time == _wakeAt)
                        Handle(new SyncInput.Woken());
                });
                break;
            case SyncEffect.DeliverBlocks fetched:
                Post(new SyncInput.BlocksTaken());
                replica.Advance(fetched.Fetched);
                break;
            case SyncEffect.DeliverSnapshot fetched:
                // These replicas keep no handovers, and their peers offer only committed checkpoints. The node simulator has the others.
                replica.Advance(fetched.Fetched with { Head = null });
                break;
            case SyncEffect.CountRefusal or SyncEffect.CountBlocks or SyncEffect.Log:
                break;
            default:
                throw new ArgumentException($"not an effect: {effect}", nameof(effect));
        }
    }

    private void KeepServing(RequestQueues<(ReplicaId, SyncPacket)> requests)
    {
        if (!requests.TakeTimer())
            return;
        cluster.Schedule(0.4 * TimeoutOf(cluster), () =>
        {
            if (requests != _requests)
                return;
            requests.BeginInterval();
            KeepServing(requests);
        });
    }

    private void Serve(ReplicaId from, SyncPacket packet)
    {
        var request = (SyncRequest)packet.Message;
        var disk = DiskIn(packet.Epoch);
        disk.Prune();
        if (replica.Behaviour is null || Liar is null)
        {
            Send(from, packet with { Message = Answer(disk) });
            return;
        }

        var life = _requests;
        foreach (var (after, lie) in Liar.Instead(request, Answer(Liar.ViewOf(disk, request))))
        {
            cluster.Schedule(after, () =>
            {
                if (life == _requests)
                    Send(from, packet with { Message = lie });
            });
        }

        SyncResponse Answer(IServedStore store) =>
            new SyncServer(store, _ => SimulatedCheckpoints.Limits, _ => MaxResponseBytes, disk.Served).Answer(from, request);
    }

    private ServedDisk DiskIn(Epoch epoch) => _disks.GetValueOrDefault(epoch) ?? (_disks[epoch] = new ServedDisk(cluster, replica, epoch));

    private void Send(ReplicaId to, SyncPacket packet) => cluster.Send(replica.Node, to, new Posted(packet.Wanted) { Sync = packet });
}
