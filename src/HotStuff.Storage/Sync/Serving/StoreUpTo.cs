namespace HotStuff.Sync;

/// <summary>A store without the blocks and snapshots above a height.</summary>
internal sealed class StoreUpTo(IServedStore store, Height last) : IServedStore
{
    public Height CommittedHeight => store.CommittedHeight < last ? store.CommittedHeight : last;

    public Height OldestHeight => store.OldestHeight;

    public CheckpointCertificate? Checkpoint => store.Checkpoint is { } newest && newest.Statement.Height <= last ? newest : null;

    public Block? Find(BlockId id) => store.Find(id) is { } block && block.Height <= last ? block : null;

    public Block? FindCommitted(Height height) => height <= last ? store.FindCommitted(height) : null;

    public StoredSnapshot? FindSnapshot(Digest snapshot) =>
        store.FindSnapshot(snapshot) is { } found && found.Manifest.Height <= last ? found : null;

    public long StateBytes(SnapshotManifest manifest) => store.StateBytes(manifest);

    public ReadOnlyMemory<byte> ReadChunk(SnapshotManifest manifest, int chunk) => store.ReadChunk(manifest, chunk);

    public ReadOnlyMemory<byte> ReadPages(SnapshotManifest manifest, ReadOnlyMemory<byte> runs) => store.ReadPages(manifest, runs);
}
