namespace HotStuff.Sync;

/// <summary>
/// Fetches blocks by hash, from a certified head down to the replica's own height. The hash in a block authenticates its parent. The blocks
/// wait in the store, and only their ids are in memory.
/// </summary>
internal sealed class Descent(CatchUpSetup setup, Effect.FetchBlocks wanted, Offers offers, Action<IReadOnlyList<Block>> keep) : Download
{
    private const int BlocksPerDelivery = 64;

    private readonly List<BlockId> _newestFirst = [];
    private BlockId _missing = wanted.Head;
    private BlockId? _asked;
    private Height? _lowest;
    private bool _isObsolete;
    private bool _hadRanges;

    // The size of the largest block. The last blocks before the cluster idles are empty, so the mean would be misleading.
    private int _largestBytes = 1;

    public override bool WaitsForSlowPeers => false;

    public BlockId Head => wanted.Head;

    public Height Above => wanted.Above;

    /// <summary>
    /// A checkpoint is useful only above this height. It can exceed <see cref="Above"/>, because the protocol may have committed blocks
    /// since its request.
    /// </summary>
    public Height Floor => setup.Store.CommittedHeight > Above ? setup.Store.CommittedHeight : Above;

    /// <summary>The number of blocks that were found and not yet taken.</summary>
    public int Found => _newestFirst.Count;

    public bool IsTooLong => Found >= setup.MaxBlocks;

    /// <summary>Follows the parent links through the store.</summary>
    public override Progress Advance()
    {
        while (_lowest != Above.Next && setup.Store.Find(_missing) is { } block && block.Height > Above)
        {
            _newestFirst.Add(block.Id);
            _lowest = block.Height;
            _largestBytes = Math.Max(_largestBytes, block.Size);
            _missing = block.Parent;
        }

        return _lowest == Above.Next ? Progress.Complete
            : _isObsolete || IsTooLong ? Progress.Failed
            : Progress.Waiting;
    }

    public override (Part Part, Action Release)? Next(ReplicaId peer)
    {
        if (_asked == _missing)
            return null;
        var head = _missing;
        _asked = head;
        var request = new SyncRequest.Blocks(head, Above, setup.MaxResponseBytes);
        return (new Part(request, response => Accept(peer, head, response)), () => _asked = _asked == head ? null : _asked);
    }

    /// <summary>
    /// Returns a download of the gap by height, at most once, if the gap is known, large, and within the block limit of a fetch.
    /// </summary>
    public RangeDownload? TakeRanges(PeerDebts peers)
    {
        if (_hadRanges || _lowest is not { } lowest)
            return null;
        var gap = new RangeDownload.Gap(Above.Next, new Height(lowest.Number - 1), wanted.Stored, setup.MaxResponseBytes / _largestBytes);
        _hadRanges = gap.IsLarge && gap.Length < setup.MaxBlocks;
        return _hadRanges ? new RangeDownload(setup, this, gap, peers, keep) : null;
    }

    /// <summary>Removes the oldest blocks of a complete descent. Null at the end, or if the store has dropped a block meanwhile.</summary>
    public ImmutableArray<Verified<Block>>? TakeOldest()
    {
        var first = Math.Max(0, Found - BlocksPerDelivery);
        var ids = _newestFirst.GetRange(first, Found - first);
        _newestFirst.RemoveRange(first, ids.Count);
        List<Block> blocks = [.. ids.Select(setup.Store.Find).OfType<Block>()];
        return ids.Count > 0 && blocks.Count == ids.Count ? MessageVerifier.VerifyChain(ids[0], blocks) : null;
    }

    private Outcome Accept(ReplicaId peer, BlockId head, SyncResponse untrusted)
    {
        if (untrusted is not SyncResponse.Blocks response)
            return Outcome.Invalid;
        if (response.Checkpoint is { } offered && offered.Value.Height > Floor)
            return offers.TryAdd(peer, offered) ? Outcome.Absent : Outcome.Invalid;
        if (response.NewestFirst.IsEmpty)
            return Outcome.Absent;
        if (MessageVerifier.VerifyChain(head, [.. response.NewestFirst.Select(block => block.Value)]) is not { } chain)
            return Outcome.Invalid;

        keep([.. chain.Select(block => block.Value)]);
        // The fetch is obsolete if the blocks are not above the requested height, or if the store has ignored them because the replica has
        // meanwhile committed their heights or installed a snapshot. The protocol asks again if blocks are still missing.
        _isObsolete |= chain[^1].Value.Height <= Above || setup.Store.Find(head) is null;
        return Outcome.Accepted;
    }
}
