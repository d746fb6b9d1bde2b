using HotStuff.StateStore;

namespace HotStuff.Sync;

/// <summary>The dependencies and settings of <see cref="CatchUp"/>.</summary>
internal sealed record CatchUpSetup
{
    public required ReplicaId Self { get; init; }

    public required IFetchStore Store { get; init; }

    /// <summary>The history as it is known now.</summary>
    public required Func<ChainHistory> History { get; init; }

    public required Func<Epoch, ProtocolLimits> LimitsIn { get; init; }

    public required int MaxResponseBytes { get; init; }

    /// <summary>The minimum timeout before another peer is asked.</summary>
    public required TimeSpan RequestTimeout { get; init; }

    /// <summary>Maximum number of blocks in one fetch.</summary>
    public required int MaxBlocks { get; init; }

    public required int ParallelRequests { get; init; }
}

/// <summary>The stores, as <see cref="CatchUp"/> uses them.</summary>
internal interface IFetchStore
{
    Height CommittedHeight { get; }

    Block? Find(BlockId id);

    /// <summary>Stores certified blocks. The store may ignore blocks up to <see cref="CommittedHeight"/>.</summary>
    void Put(IReadOnlyList<Block> blocks);

    /// <summary>Starts or resumes storing the chunks of a snapshot.</summary>
    IPartialSnapshot BeginChunks(SnapshotManifest manifest, CheckpointClaim.Confirmed checkpoint);

    /// <summary>Removes a fetched snapshot, unless its block is committed.</summary>
    void Discard(BlockId root);

    /// <summary>The last block of a stored snapshot; null if the snapshot is missing, damaged or of another chain.</summary>
    Block? LastBlockOf(SnapshotManifest manifest, ProtocolLimits limits);

    /// <summary>Starts storing the entries of a stored snapshot; null unless the snapshot is an index of pages.</summary>
    PageFetch? BeginPages(SnapshotManifest manifest);
}
