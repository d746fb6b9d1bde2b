namespace HotStuff.Sync;

/// <summary>
/// Fills a large gap of a <see cref="Sync.Descent"/> with committed blocks, by height and from several peers at once. Each response has a
/// certificate for its last block, so a faulty peer cannot fill the store. The descent then connects the ranges, and fetches any holes.
/// </summary>
internal sealed class RangeDownload : Download
{
    // Blocks per request: few enough to use all peers, but not fewer, because peers rate-limit their responses.
    private const int MinRangeBlocks = 64;
    private const int MaxRangeBlocks = 512;
    private const int Ranges = 8;

    private readonly CatchUpSetup _setup;
    private readonly PeerDebts _peers;
    private readonly Action<IReadOnlyList<Block>> _keep;
    private readonly List<Range> _lowestFirst = [];

    public RangeDownload(CatchUpSetup setup, Descent descent, Gap gap, PeerDebts peers, Action<IReadOnlyList<Block>> keep)
    {
        _setup = setup;
        _peers = peers;
        _keep = keep;
        Descent = descent;
        var size = Math.Clamp(gap.Length / Ranges, Math.Clamp(gap.BlocksPerResponse, 1, MinRangeBlocks), MaxRangeBlocks);
        var first = gap.First.Number;
        foreach (var end in gap.Stored.Where(height => height >= gap.First && height <= gap.Last).Append(gap.Last.Next))
        {
            for (; first < end.Number; first += size)
                _lowestFirst.Add(new Range { First = first, End = Math.Min(first + size, end.Number) });
            first = end.Number + 1;
        }
    }

    public Descent Descent { get; }

    public override Progress Advance() => _lowestFirst.Count == 0 ? Progress.Complete : Progress.Waiting;

    public override (Part Part, Action Release)? Next(ReplicaId peer)
    {
        if (_lowestFirst.Find(range => !range.IsAsked && !range.Lacking.Contains(peer)) is not { } range)
            return null;
        range.IsAsked = true;
        var request = new SyncRequest.Range(new Height(range.First), (int)(range.End - range.First), _setup.MaxResponseBytes);
        return (new Part(request, response => Accept(peer, range, request, response)), () => range.IsAsked = false);
    }

    private Outcome Accept(ReplicaId peer, Range range, SyncRequest.Range request, SyncResponse untrusted)
    {
        if (untrusted is not SyncResponse.Range response || response.OldestFirst.Length > request.Count)
            return Outcome.Invalid;

        // A certificate of an unknown epoch cannot be verified, and retired keys could certify enough blocks to fill the store.
        var history = _setup.History();
        if (response.Certificate is not { Value.Statement.Epoch: var epoch } certificate
            || !history.Knows(epoch) || history.HasRetiredKeys(epoch))
        {
            // The peer may have other ranges. This one is left to the descent if f+1 peers lack it: it is pruned, or not committed.
            range.Lacking.Add(peer);
            if (range.Lacking.Count > _peers.MaxFaulty)
                GiveUp(range);
            return Outcome.Accepted;
        }

        if (history.Candidates(request.First, [.. response.OldestFirst.Select(block => block.Value)], certificate) is not { } blocks)
            return Outcome.Invalid;
        _keep(blocks);
        range.First = Math.Max(range.First, request.First.Number + blocks.Length);
        range.IsBegun = true;
        if (range.First == range.End)
            _lowestFirst.Remove(range);
        return Outcome.Accepted;
    }

    /// <summary>
    /// Drops a range that peers lack. If none of it has arrived, also drops all higher ranges: they are not committed either, or they
    /// cannot be connected. Without this, a faulty peer that hides its checkpoint could make this replica request the whole pruned chain.
    /// The remainder of a started range may just lack a certificate, so higher ranges are kept then.
    /// </summary>
    private void GiveUp(Range lacking) =>
        _lowestFirst.RemoveAll(range => range == lacking || (!lacking.IsBegun && range.First > lacking.First));

    /// <summary>Missing heights, apart from the <paramref name="Stored"/> ones.</summary>
    public readonly record struct Gap(Height First, Height Last, ImmutableSortedSet<Height> Stored, int BlocksPerResponse)
    {
        // A gap is worth parallel requests if it has 256 blocks, or takes 16 responses.
        private const int MinBlocks = 256;
        private const int MinResponses = 16;

        public long Length => Last.Number - First.Number + 1;

        public bool IsLarge => Length > Math.Min(MinBlocks, MinResponses * Math.Max(1L, BlocksPerResponse));
    }

    private sealed class Range
    {
        public long First { get; set; }

        public long End { get; init; }

        public bool IsAsked { get; set; }

        public bool IsBegun { get; set; }

        public HashSet<ReplicaId> Lacking { get; } = [];
    }
}
