using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateStore;
using HotStuff.Storage;
using HotStuff.Sync;

namespace HotStuff.Cluster;

/// <summary>A node's stores, for fetching and serving.</summary>
internal sealed class SyncStore(IReplicaStore store, IStateBackend backend, ChainId chain) : IFetchStore, IServedStore
{
    public Height CommittedHeight => store.CommittedHeight;

    public Height OldestHeight => store.OldestHeight;

    public CheckpointCertificate? Checkpoint => store.Snapshots.All.LastOrDefault(stored => stored.Certificate is not null)?.Certificate;

    public Block? Find(BlockId id) => store.Find(id);

    public Block? FindCommitted(Height height) => store.FindCommitted(height);

    public void Put(IReadOnlyList<Block> blocks) => store.Put(blocks);

    public StoredSnapshot? FindSnapshot(Digest snapshot) => store.Snapshots.All.FirstOrDefault(one => one.Manifest.Digest == snapshot);

    public long StateBytes(SnapshotManifest manifest) => backend.FormatOf(manifest).StateBytes(manifest);

    public ReadOnlyMemory<byte> ReadChunk(SnapshotManifest manifest, int chunk) => store.Snapshots.ReadChunk(manifest.Digest, chunk);

    public ReadOnlyMemory<byte> ReadPages(SnapshotManifest manifest, ReadOnlyMemory<byte> runs) =>
        backend.FormatOf(manifest).ReadPages(manifest, runs);

    public IPartialSnapshot BeginChunks(SnapshotManifest manifest, CheckpointClaim.Confirmed checkpoint) =>
        store.Snapshots.Fetch(manifest, checkpoint.Certificate);

    public void Discard(BlockId root)
    {
        if (store.Snapshots.All.FirstOrDefault(one => one.Manifest.Block == root) is { } stored && FindCommitted(stored.Height)?.Id != root)
            store.Snapshots.Remove(stored.Manifest.Digest);
    }

    public PageFetch? BeginPages(SnapshotManifest manifest) => backend.FormatOf(manifest).BeginFetch(manifest);

    public Block? LastBlockOf(SnapshotManifest manifest, ProtocolLimits limits) =>
        store.Snapshots.LastBlockOf(manifest.Digest, limits, chain);
}
