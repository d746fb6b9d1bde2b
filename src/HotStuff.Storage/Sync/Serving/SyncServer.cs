namespace HotStuff.Sync;

/// <summary>Answers untrusted requests for blocks and snapshots, in the node and in the simulator.</summary>
/// <param name="store">The source of the data.</param>
/// <param name="limitsIn">The limits of a known epoch.</param>
/// <param name="maxBytesIn">Maximum block bytes in a response, given the epoch of its first block.</param>
/// <param name="served">Records which checkpoints peers are fetching.</param>
internal sealed class SyncServer(
    IServedStore store, Func<Epoch, ProtocolLimits> limitsIn, Func<Epoch, int> maxBytesIn, ServedCheckpoints? served)
{
    public SyncResponse Answer(ReplicaId peer, SyncRequest request)
    {
        SyncResponse response = request switch
        {
            SyncRequest.Blocks blocks => Answer(peer, blocks),
            SyncRequest.Range range => Answer(peer, range),
            SyncRequest.OfSnapshot piece => Answer(peer, piece),
        };
        return response with { Id = request.Id };
    }

    private static SyncResponse.Piece PieceOf(SnapshotManifest manifest, int piece)
    {
        var encoded = manifest.Encoded;
        var start = (long)piece * manifest.ChunkBytes;
        return start >= 0 && start < encoded.Length
            ? new(encoded.Slice((int)start, (int)Math.Min(manifest.ChunkBytes, encoded.Length - start)), encoded.Length)
            : new(Bytes: default);
    }

    private int BudgetFor(Block? first, int wanted) => Math.Min(wanted, maxBytesIn(first?.Epoch ?? Epoch.Genesis));

    private SyncResponse.Blocks Answer(ReplicaId peer, SyncRequest.Blocks request)
    {
        served?.NoteBlocks(peer, request.Above);
        var blocks = new List<Unverified<Block>>();
        var next = store.Find(request.Head);
        var budget = BudgetFor(next, request.MaxBytes);
        while (next is not null && next.Height > request.Above && (blocks.Count == 0 || next.Size <= budget))
        {
            blocks.Add(new Unverified<Block>(next));
            budget -= next.Size;
            next = store.Find(next.Parent);
        }

        var more = blocks.Count > 0 && next is not null && next.Height > request.Above;
        var isPruned = request.Above.Next < store.OldestHeight && store.CommittedHeight > request.Above;
        var offered = isPruned || request.IsForCheckpoint ? store.Checkpoint : null;
        return new([.. blocks], more, offered is null ? null : new Unverified<CheckpointCertificate>(offered));
    }

    private SyncResponse.Range Answer(ReplicaId peer, SyncRequest.Range request)
    {
        served?.NoteBlocks(peer, request.First);
        var blocks = new List<Unverified<Block>>();
        // The next block's QC certifies the last block sent.
        var next = store.FindCommitted(request.First);
        var budget = BudgetFor(next, request.MaxBytes);
        while (next is not null && blocks.Count < request.Count && (blocks.Count == 0 || next.Size <= budget)
            && store.FindCommitted(next.Height.Next) is { } child)
        {
            blocks.Add(new Unverified<Block>(next));
            budget -= next.Size;
            next = child;
        }

        // A block that opens an epoch or is justified by statuses does not certify its parent, which must be fetched by hash.
        while (blocks.Count > 0 && next is { IsOpening: true } or { Justify.Statement.Phase: Phase.Status })
        {
            next = blocks[^1].Value;
            blocks.RemoveAt(blocks.Count - 1);
        }

        return new([.. blocks], blocks.Count > 0 ? new Unverified<QuorumCertificate>(next!.Justify) : null);
    }

    private SyncResponse.Piece Answer(ReplicaId peer, SyncRequest.OfSnapshot request)
    {
        if (store.FindSnapshot(request.Snapshot) is not var (manifest, certificate))
            return new(Bytes: default);
        if (certificate is not null)
            served?.Note(peer, manifest.Height, limitsIn(certificate.Statement.Epoch), () => store.StateBytes(manifest));
        return request switch
        {
            SyncRequest.Manifest piece => PieceOf(manifest, piece.Piece),
            SyncRequest.Chunk chunk => new(store.ReadChunk(manifest, chunk.Index)),
            SyncRequest.Pages pages => new(store.ReadPages(manifest, pages.Runs)),
        };
    }
}
