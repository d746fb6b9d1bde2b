namespace HotStuff.Sync;

/// <summary>A catch-up message, without its link token and encoding.</summary>
internal closed record SyncMessage
{
    /// <summary>Chosen by the requester, and repeated in the response.</summary>
    public long Id { get; init; }
}

/// <summary>A request for blocks or for a piece of a snapshot. A snapshot is named by the digest of its manifest.</summary>
internal closed record SyncRequest : SyncMessage
{
    /// <summary>The block <paramref name="Head"/> and its ancestors higher than <paramref name="Above"/>.</summary>
    public sealed record Blocks(BlockId Head, Height Above, int MaxBytes) : SyncRequest
    {
        /// <summary>Whether it names no block, and so asks only for the peer's newest checkpoint.</summary>
        public bool IsForCheckpoint => Head == default;
    }

    /// <summary>Committed blocks by height.</summary>
    public sealed record Range(Height First, int Count, int MaxBytes) : SyncRequest;

    public closed record OfSnapshot(Digest Snapshot) : SyncRequest;

    public sealed record Manifest(Digest Snapshot, int Piece) : OfSnapshot(Snapshot);

    public sealed record Chunk(Digest Snapshot, int Index) : OfSnapshot(Snapshot);

    /// <summary>Entries of an incremental snapshot. <paramref name="Runs"/> is an encoded <see cref="StateStore.PageRequest"/>.</summary>
    public sealed record Pages(Digest Snapshot, ReadOnlyMemory<byte> Runs) : OfSnapshot(Snapshot);
}

/// <summary>An untrusted response. It is empty if the peer lacks the data.</summary>
internal closed record SyncResponse : SyncMessage
{
    /// <summary>A peer adds its newest checkpoint if that was requested, or if it has pruned some of the requested blocks.</summary>
    public sealed record Blocks(ImmutableArray<Unverified<Block>> NewestFirst, bool More, Unverified<CheckpointCertificate>? Checkpoint)
        : SyncResponse;

    /// <summary>The certificate is that of the last block.</summary>
    public sealed record Range(ImmutableArray<Unverified<Block>> OldestFirst, Unverified<QuorumCertificate>? Certificate) : SyncResponse;

    /// <summary>
    /// Bytes of a snapshot. <paramref name="Total"/> is the manifest's full length in a piece of a manifest, and otherwise 0.
    /// </summary>
    public sealed record Piece(ReadOnlyMemory<byte> Bytes, int Total = 0) : SyncResponse;
}
