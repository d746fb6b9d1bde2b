using HotStuff.Storage;
using HotStuff.Sync;

namespace HotStuff.Simulation;

/// <summary>
/// A replica's disk as its peers in one epoch see it. It prunes like a node, below the second newest checkpoint, but in each epoch
/// separately: simulated replicas cannot enter an epoch at a checkpoint.
/// </summary>
internal sealed class ServedDisk(SimulatedCluster cluster, SimulatedReplica replica, Epoch epoch) : IServedStore
{
    private List<SimulatedCheckpoint> _kept = [];
    private Height _oldest = Height.Genesis.Next;

    public ServedCheckpoints Served { get; private init; } = new(new VirtualTime(cluster));

    /// <summary>All checkpoints of the epoch that the replica has executed, including pruned ones.</summary>
    public IEnumerable<SimulatedCheckpoint> Executed => cluster.Checkpoints.Certified().Where(HasExecuted);

    public Height CommittedHeight => new(replica.Committed.Count);

    public Height OldestHeight => _oldest;

    public CheckpointCertificate? Checkpoint => _kept.LastOrDefault()?.Snapshot.Certificate;

    /// <summary>Applies the checkpoints that were certified since the last call.</summary>
    public void Prune()
    {
        if (_kept.Count > 0 && !HasExecuted(_kept[^1]))
        {
            // The disk has lost writes, or is an older copy.
            _kept.Clear();
            _oldest = Height.Genesis.Next;
        }

        foreach (var next in Executed.Where(one => one.Block.Height >= _oldest))
        {
            if (_kept is [.., var previous])
            {
                if (next.Block.Height <= previous.Block.Height)
                    continue;
                var held = Served.Keep();
                _kept.RemoveAll(one => one != previous && !held.Contains(one.Block.Height));
                _oldest = _kept[0].Block.Height;
            }

            _kept.Add(next);
        }
    }

    /// <summary>After installing a fetched snapshot, the replica has no blocks below it.</summary>
    public void Restart(Height root)
    {
        _kept = [cluster.Checkpoints.At(root)];
        _oldest = root;
    }

    /// <summary>The disk as shown by a lying server that has kept different data. It offers the last of the snapshots.</summary>
    public ServedDisk With(Height oldest, IEnumerable<SimulatedCheckpoint> snapshots) =>
        new(cluster, replica, epoch) { Served = Served, _oldest = oldest, _kept = [.. snapshots] };

    public Block? Find(BlockId id)
    {
        var block = replica.Disk.Find(id) is { } stored && stored.Height >= _oldest ? stored : null;
        return replica.Behaviour is { } behaviour ? behaviour.Answer(id, block) : block;
    }

    public Block? FindCommitted(Height height) =>
        height >= _oldest && height <= CommittedHeight ? Find(replica.Committed[(int)height.Number - 1].Id) : null;

    public StoredSnapshot? FindSnapshot(Digest snapshot) => _kept.Find(one => one.Is(snapshot))?.Snapshot;

    public long StateBytes(SnapshotManifest manifest) => manifest.Size;

    public ReadOnlyMemory<byte> ReadChunk(SnapshotManifest manifest, int chunk) => cluster.Checkpoints.At(manifest.Height).Chunk(chunk);

    public ReadOnlyMemory<byte> ReadPages(SnapshotManifest manifest, ReadOnlyMemory<byte> runs) => default;

    private bool HasExecuted(SimulatedCheckpoint checkpoint) =>
        checkpoint.Block is var block && block.Epoch == epoch && block.Height <= CommittedHeight
        && replica.Committed[(int)block.Height.Number - 1].Id == block.Id;

    private sealed class VirtualTime(SimulatedCluster cluster) : TimeProvider
    {
        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => cluster.Now.Ticks;
    }
}
