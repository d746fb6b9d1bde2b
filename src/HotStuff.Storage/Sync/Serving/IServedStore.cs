namespace HotStuff.Sync;

/// <summary>The stores, as <see cref="SyncServer"/> reads them. Absent or damaged data reads as null or empty.</summary>
internal interface IServedStore
{
    Height CommittedHeight { get; }

    /// <summary>The lowest committed height that is not pruned.</summary>
    Height OldestHeight { get; }

    /// <summary>The newest checkpoint with a stored snapshot.</summary>
    CheckpointCertificate? Checkpoint { get; }

    Block? Find(BlockId id);

    Block? FindCommitted(Height height);

    StoredSnapshot? FindSnapshot(Digest snapshot);

    /// <summary>The size of a snapshot, or of its entries if it is an index of pages.</summary>
    long StateBytes(SnapshotManifest manifest);

    ReadOnlyMemory<byte> ReadChunk(SnapshotManifest manifest, int chunk);

    /// <summary>Answers an untrusted <see cref="StateStore.PageRequest"/>.</summary>
    ReadOnlyMemory<byte> ReadPages(SnapshotManifest manifest, ReadOnlyMemory<byte> runs);
}
