using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>Decides whether a pending batch waits for a lane, or is sent in full in a block or a forward.</summary>
/// <remarks>
/// Lanes also stall when links are saturated, and retransmitting all their batches would keep the links saturated. So stalled batches are
/// sent in small amounts.
/// </remarks>
internal sealed class BatchRouter(LaneContext context, Lanes lanes, LaneSender sender, Watermarks marks, Mempool mempool)
{
    /// <summary>A lane without a commit for this number of view timeouts is stalled.</summary>
    public const int StallTimeouts = 2;

    // Retransmissions may use 1/8 of the bandwidth.
    private const int RepeatsShare = 8;

    private readonly Dictionary<ReplicaId, TimeSpan> _nextRepeat = [];

    private enum Route
    {
        /// <summary>No lane is responsible for the batch.</summary>
        Direct,

        /// <summary>A lane will probably deliver the batch to all replicas.</summary>
        InFlight,
        Stalled,
    }

    /// <summary>Decides which batches may be in the next block, and with which signature.</summary>
    /// <remarks>A batch in a lane waits until a quorum has received it. Otherwise votes would wait for the slowest link.</remarks>
    public Func<WaitingBatch, CommandBatch?> Admission()
    {
        var held = lanes.IsEmpty ? [] : marks.OfQuorum();
        var (stalledBytes, wholeBytes) = (0L, 0L);
        return waiting =>
        {
            // Propose whichever signed copy of the batch a quorum has received. Otherwise a client that keeps re-signing a batch could keep
            // it ahead of the watermarks.
            if (lanes.Find(waiting.Batch).FirstOrDefault(entry => entry.Number <= held[entry.Lane.Position]) is { } confirmed)
                return confirmed.Batch;
            var route = RouteOf(waiting);
            if (route == Route.InFlight || (route == Route.Stalled && context.IsLarge(stalledBytes)) || context.MayDelayView(wholeBytes))
                return null;
            wholeBytes += waiting.Batch.Encoded.Length;
            stalledBytes += route == Route.Stalled ? waiting.Batch.Encoded.Length : 0;
            return waiting.Batch;
        };
    }

    /// <summary>Returns those of the batches to be forwarded that the peer will not receive through a lane.</summary>
    /// <remarks>
    /// If the batches that are in no lane are large in total, they are rate-limited like stalled ones. Such batches pile up in a lagging
    /// replica, and forwarding them all would delay its requests for blocks.
    /// </remarks>
    public ImmutableArray<CommandBatch> StillNeeded(ReplicaId peer, ImmutableArray<CommandBatch> batches)
    {
        if (context.LinkTo(peer) == PeerLanes.Whole)
            return batches;
        var routed = batches.Select(batch => (Batch: batch, Route: RouteOf(batch.Key))).ToList();
        var areFew = !context.IsLarge(routed.Sum(one => one.Route == Route.Direct ? one.Batch.Encoded.Length : 0L));
        var mayRepeat = context.Now >= _nextRepeat.GetValueOrDefault(peer) && !sender.IsSending && context.Queues.To(peer).Bytes == 0;
        var needed = ImmutableArray.CreateBuilder<CommandBatch>();
        var repeated = 0L;
        foreach (var (batch, route) in routed)
        {
            var isFree = route == Route.Direct && areFew;
            if (!isFree && (route == Route.InFlight || !mayRepeat || context.IsLarge(repeated)))
                continue;
            needed.Add(batch);
            repeated += isFree ? 0 : batch.Encoded.Length;
        }

        if (repeated > 0)
            _nextRepeat[peer] = context.Now + context.WaitFor(1, context.MaxLinkTime(repeated * RepeatsShare));
        return needed.ToImmutable();
    }

    private Route RouteOf(BatchKey key) =>
        (mempool.FindOwn(key) ?? mempool.Find(key)?.Copies[0]) is { } waiting ? RouteOf(waiting) : Route.Direct;

    /// <summary>
    /// Decides how a pending copy reaches the other replicas. Unless it is a client's retry, the copy waits only for the lane of its
    /// origin. Otherwise any replica could delay any batch that it has seen, by putting it into its own lane.
    /// </summary>
    private Route RouteOf(WaitingBatch waiting)
    {
        if (sender.IsHeld(waiting))
            return Route.InFlight;
        var since = waiting.Pending.Disseminated ?? waiting.Pending.Arrived;
        if (waiting.Delivery == Delivery.Queued)
            return IsMoving(waiting, sender.Lane, long.MaxValue, since) ? Route.InFlight : Route.Stalled;
        var origin = context.Committee.PositionOf(waiting.Queue.Peer ?? context.Self);
        var route = Route.Direct;
        foreach (var entry in lanes.Find(waiting.Batch))
        {
            if (waiting.Delivery != Delivery.Retry && entry.Lane.Position != origin)
                continue;
            if (IsMoving(waiting, entry.Lane, entry.Number, since))
                return Route.InFlight;
            route = Route.Stalled;
        }

        return route;
    }

    /// <summary>
    /// Whether the lane has not yet had enough time to deliver the batch, or its earlier batches are still being committed.
    /// </summary>
    private bool IsMoving(WaitingBatch waiting, Lane lane, long number, TimeSpan since)
    {
        if (lane == sender.Lane && sender.IsSending && waiting.Pending.Disseminated is null)
            return true;
        var waited = context.Now - since;
        var backlog = lane.Bytes + (lane == sender.Lane ? sender.QueuedBytes : 0);
        // A proxy can hide full links, so a batch that is too large for a proposal always gets the time of a narrow one.
        var onLink = context.MayDelayView(waiting.Batch.Encoded.Length) ? context.MaxLinkTime(backlog) : context.LinkTime(backlog);
        return waited < context.WaitFor(StallTimeouts, StallTimeouts * onLink)
            || (number > lane.Committed.Number && context.Now - lane.Committed.At < StallTimeouts * context.Timeout
                && waited < LaneContext.MaxWaitTimeouts * context.Timeout);
    }
}
