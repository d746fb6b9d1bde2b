using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>How a peer takes blocks.</summary>
internal enum PeerLanes
{
    /// <summary>It is not connected.</summary>
    Absent,

    /// <summary>It knows no lanes, and gets whole blocks.</summary>
    Whole,
    Reads,
}

/// <summary>
/// Lets gateways send their clients' batches to all replicas, and proposals refer to them (docs/wide-networks.md). It only shortens
/// messages: a replica votes for a whole, verified block as ever. One for each epoch. Uses no I/O or clock. Not thread-safe.
/// </summary>
/// <param name="committee">The validators.</param>
/// <param name="self">This replica, which must be one of them.</param>
/// <param name="options">The limits of the chain and the mempool.</param>
/// <param name="spreadAbove">The bytes of all copies of a block above which this replica's batches go to all.</param>
/// <param name="firstNumber">Above the numbers of this replica's earlier runs.</param>
internal sealed partial class Disseminator(Committee committee, ReplicaId self, ReplicaOptions options, long spreadAbove, long firstNumber)
{
    // So many small blocks in a row end the spreading.
    private const int QuietBlocks = 8;

    // So many empty blocks in a row show that a lane is slow or has lost a batch.
    private const int QuickEmptyBlocks = 16;

    // In view timeouts: a lane without a commit counts as stalled, a batch waits behind others, and a batch is kept at all.
    private const int Stalled = 2;
    private const int LongestQueue = 16;
    private const int LongestKept = 64;

    // Repeated batches take one part in so many of the link.
    private const int RepeatsShare = 8;

    // Marks that follow those of a vote.
    private const int MarksInView = 8;
    private static readonly TimeSpan BetweenMarks = TimeSpan.FromMilliseconds(20);

    /// <summary>The link takes this long for the bytes of the threshold.</summary>
    public static readonly TimeSpan ThresholdTime = TimeSpan.FromMilliseconds(8);

    private readonly Lanes _lanes = new(committee.Size, MempoolBounds.Of(options, committee).PeerBytes);
    private readonly long _peerBytes = MempoolBounds.Of(options, committee).PeerBytes;
    private readonly ImmutableArray<long>[] _marks = [.. Enumerable.Repeat(ImmutableArray<long>.Empty, committee.Size)];
    private readonly Dictionary<ReplicaId, TimeSpan> _repeatsFrom = [];

    // Peers that have been sent the own lane without a gap.
    private readonly HashSet<ReplicaId> _readers = [];

    // Own batches that peers have no room for yet.
    private readonly Queue<LaneEntry> _unsent = new();
    private (ReplicaId Leader, TimeSpan At, int Left) _marked;
    private long _unsentBytes;
    private long _lastSent;
    private int _quiet = QuietBlocks;
    private long _emptyBlocks;

    /// <summary>A steady time. The host sets it before each call.</summary>
    public TimeSpan Now { get; set; }

    /// <summary>The present view timeout.</summary>
    public TimeSpan Timeout { get; set; } = options.Pacemaker.BaseTimeout;

    public Func<ReplicaId, PeerLanes> Peers { get; set; } = _ => PeerLanes.Absent;

    public required Mempool Mempool { get; init; }

    /// <summary>Messages for the host to send. None depends on the disk.</summary>
    public Queue<(ReplicaId To, SpreadMessage Message)> Outgoing { get; } = new();

    /// <summary>Whether recent blocks were large, so that even small batches go to all.</summary>
    public bool IsSpreading => _quiet < QuietBlocks;

    /// <summary>Whether a leader should wait before it proposes another empty block for new marks.</summary>
    public bool IsSpinning => _emptyBlocks >= QuickEmptyBlocks;

    private Committee Committee => committee;

    private Lane Own => _lanes.All[committee.PositionOf(self)];

    /// <summary>Takes own batches into the own lane, while blocks or the waiting <paramref name="ownBytes"/> are large.</summary>
    public void Offer(IEnumerable<CommandSegment> segments, long ownBytes)
    {
        if (!IsSpreading && !IsLarge(ownBytes))
            return;
        foreach (var segment in segments)
        {
            // A client that has waited long sends its batch to further gateways.
            if (_lanes.Contains(segment))
            {
                Mempool.FindOwn(segment.Key)?.IsRetry = !_lanes.Find(segment).Any(entry => entry.Lane == Own);
                continue;
            }

            // The mempool bounds this lane.
            _unsent.Enqueue(_lanes.Add(Own, Own.Last == 0 ? firstNumber : Own.Last + 1, segment, Now, isBounded: false));
            _unsentBytes += segment.Encoded.Length;
        }
    }

    /// <summary>Follows a step of the replica. Call it before the step's effects run.</summary>
    public void Observe(ImmutableArray<Effect> effects)
    {
        foreach (var effect in effects)
        {
            if (effect is Effect.Commit commit)
                OnCommit(commit.Blocks);
            // The snapshot may have them, and the mempool has dropped them.
            else if (effect is Effect.Restart)
                _lanes.Clear(Own);
        }

        Release();
    }

    /// <summary>Drops the batches of a committed block. A replica that is behind does so for certified ones, as it commits none.</summary>
    public void Settle(Block block)
    {
        Refund(block.Proposer);
        if (!_lanes.IsEmpty)
            _lanes.Commit(block, Now);
    }

    /// <summary>Takes a peer's message. Batches must be verified. The host also gives a <see cref="LaneBatch"/> to the replica.</summary>
    public void Receive(ReplicaId from, SpreadMessage message)
    {
        if (committee.PositionOf(from) is not (>= 0 and var position) || from == self)
            return;
        switch (message)
        {
            case LaneBatch batch:
                var entry = _lanes.Add(_lanes.All[position], batch.Number, batch.Segment, Now);
                // The leader's copy was quicker. The next epoch would take this one for waiting, and no peer would have it.
                if (Mempool.WasCommitted(batch.Segment.Key))
                    _lanes.Remove(entry);
                RenewMarks();
                break;
            case LaneMarks marks when marks.Numbers.Length == committee.Size:
                _marks[position] = marks.Numbers;
                break;
            case ShortProposal proposal:
                OnProposal(from, proposal);
                break;
            case PartsRequest request:
                OnRequest(from, request);
                break;
            case Parts parts:
                _unfinished.Find(one => one.From == from && one.Id == parts.Block)?.Take(parts);
                break;
        }

        Continue();
    }

    /// <summary>The marks for the next leader, to be sent before the vote; null while no lane is in use.</summary>
    public LaneMarks? MarksFor(ReplicaId leader)
    {
        _marked = (leader, Now, MarksInView);
        return _lanes.IsEmpty || !Reads(leader) ? null : new LaneMarks([.. _lanes.All.Select(OwnMark)]);
    }

    /// <summary>The batches of a forward that the peer does not get through a lane.</summary>
    /// <remarks>
    /// Lanes also stall when links are full, and repeating all their batches would keep them full. So few are repeated. The same holds for
    /// many batches outside of lanes, which gather in a replica that is behind: its requests for blocks would wait behind them.
    /// </remarks>
    public ImmutableArray<CommandSegment> StillNeeded(Effect.PassOn forward)
    {
        var areFew = !IsLarge(forward.Segments.Sum(segment => CarriersOf(segment).Any() ? 0L : segment.Encoded.Length));
        if ((_lanes.IsEmpty && areFew) || Peers(forward.To) == PeerLanes.Whole)
            return forward.Segments;
        var (mayRepeat, repeated) = (Now >= _repeatsFrom.GetValueOrDefault(forward.To), 0L);
        var needed = forward.Segments.RemoveAll(segment =>
        {
            if (areFew && !CarriersOf(segment).Any())
                return false;
            if (!mayRepeat || IsLarge(repeated)
                || (Mempool.Find(segment.Key) is { } batch && CarriersOf(segment).Any(entry => IsMoving(entry, batch))))
                return true;
            repeated += segment.Encoded.Length;
            return false;
        });
        if (repeated > 0)
            _repeatsFrom[forward.To] = Now + Patience(1, repeated * RepeatsShare);
        return needed;
    }

    /// <summary>Whether a forward would hold up votes, and so should wait behind them as a lane does.</summary>
    public bool MayWait(ReplicaId peer, ImmutableArray<CommandSegment> forward) =>
        IsLarge(forward.Sum(segment => (long)segment.Encoded.Length)) && Reads(peer);

    public bool Reads(ReplicaId peer) => committee.Contains(peer) && Peers(peer) == PeerLanes.Reads;

    private bool IsLarge(long payload) => payload * (committee.Size - 1) > spreadAbove;

    /// <summary>So many view timeouts, and the time in which a link sends so many bytes to all peers.</summary>
    private TimeSpan Patience(int timeouts, long bytes) =>
        Timeout * Math.Min(timeouts + (ThresholdTime / Timeout * bytes * (committee.Size - 1) / Math.Max(spreadAbove, 1024)), LongestQueue);

    /// <summary>The lane entries that a copy waits for. Only its origin's lane counts, or any replica could hold any batch back.</summary>
    private IEnumerable<LaneEntry> CarriersOf(WaitingSegment waiting) => _lanes.Find(waiting.Segment)
        .Where(entry => waiting.IsRetry || entry.Lane.Position == committee.PositionOf(waiting.Queue.Peer ?? self));

    private IEnumerable<LaneEntry> CarriersOf(CommandSegment segment) =>
        (Mempool.FindOwn(segment.Key) ?? Mempool.Find(segment.Key)?.Copies[0]) is { } waiting ? CarriersOf(waiting) : [];

    private long OwnMark(Lane lane) => lane == Own ? _lastSent : lane.Last;

    /// <summary>Whether the batch's lane will probably bring it to all. Otherwise it travels as if there were no lanes.</summary>
    private bool IsMoving(LaneEntry entry, PendingBatch batch) => Now - batch.Arrived < Patience(Stalled, Stalled * entry.Lane.Bytes)
        || (entry.Number > entry.Lane.Committed.Number && Now - entry.Lane.Committed.At < Stalled * Timeout
            && Now - batch.Arrived < LongestQueue * Timeout);

    /// <summary>In a long view, the marks of a near voter would be old by the time the far ones complete the quorum.</summary>
    private void RenewMarks()
    {
        if (_marked is not (var leader, var at, > 0 and var left) || Now - at < BetweenMarks || MarksFor(leader) is not { } marks)
            return;
        _marked = (leader, Now, left - 1);
        Outgoing.Enqueue((leader, marks));
    }

    /// <summary>Sends own batches, as far as the peers' mempools have room for uncommitted ones.</summary>
    private void Release()
    {
        if (Own.Entries.Count > 0)
            UpdateReaders();
        while (_unsent.TryPeek(out var next))
        {
            var isWaiting = Own.Entries.ContainsKey(next.Number);
            if (isWaiting && Own.Bytes - _unsentBytes + next.Segment.Encoded.Length > _peerBytes)
                return;
            _unsent.Dequeue();
            (_unsentBytes, _lastSent) = (_unsentBytes - next.Segment.Encoded.Length, next.Number);
            var batch = BatchOf(next);
            foreach (var peer in committee.Members.Where(peer => isWaiting && _readers.Contains(peer)))
                Outgoing.Enqueue((peer, batch));
        }
    }

    /// <summary>A mark covers all earlier batches, so a peer with a new link gets the waiting ones first.</summary>
    private void UpdateReaders()
    {
        foreach (var peer in committee.Members)
        {
            if (peer == self || !Reads(peer))
            {
                _readers.Remove(peer);
            }
            else if (_readers.Add(peer))
            {
                foreach (var entry in Own.Entries.Values.TakeWhile(entry => entry.Number <= _lastSent))
                    Outgoing.Enqueue((peer, BatchOf(entry)));
            }
        }
    }

    private static LaneBatch BatchOf(LaneEntry entry) => new(entry.Number, entry.Segment) { IsObsolete = () => entry.IsCommitted };

    private void OnCommit(ImmutableArray<Block> blocks)
    {
        foreach (var block in blocks)
        {
            _quiet = IsLarge(block.Segments.Sum(segment => segment.Encoded.Length)) ? 0 : Math.Min(_quiet + 1, QuietBlocks);
            _emptyBlocks = block.IsEmpty ? _emptyBlocks + 1 : 0;
            Settle(block);
        }

        _committedAt = Now;
        if (!_lanes.IsEmpty)
            _lanes.DropBefore(Now - (LongestKept * Timeout));
    }
}
