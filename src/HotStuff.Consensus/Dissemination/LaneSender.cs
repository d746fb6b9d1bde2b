namespace HotStuff.Consensus;

/// <summary>Sends the batches of this replica's clients in its own lane, as fast as the links and the peers' mempools take them.</summary>
/// <remarks>A backlog waits here and not in the send queues, so that other clients can overtake it and retries can be dropped.</remarks>
/// <param name="context">Time, links and output.</param>
/// <param name="lanes">The lanes of the epoch.</param>
/// <param name="firstNumber">The first lane number, above all numbers of this replica's earlier runs.</param>
internal sealed class LaneSender(LaneContext context, Lanes lanes, long firstNumber)
{
    private static readonly Comparer<WaitingBatch> ByPosition =
        Comparer<WaitingBatch>.Create((one, other) => (one.LanePosition, one.Serial).CompareTo((other.LanePosition, other.Serial)));

    private static readonly Comparer<WaitingBatch> ByArrival =
        Comparer<WaitingBatch>.Create((one, other) => (one.Pending.Arrived, one.Serial).CompareTo((other.Pending.Arrived, other.Serial)));

    // Longer than a busy machine needs to queue and write a message.
    private static readonly TimeSpan FullAfter = TimeSpan.FromMilliseconds(50);

    private readonly SortedSet<WaitingBatch> _queued = new(ByPosition);
    private readonly SortedSet<WaitingBatch> _retries = new(ByArrival);

    // Batches of the lane that may still be in the send queues, oldest first.
    private readonly Queue<(PendingBatch Pending, TimeSpan QueuedAt)> _leaving = [];

    // Peers that have been sent the lane without a gap.
    private readonly HashSet<ReplicaId> _readers = [];

    // The virtual time of fair queueing, in bytes: the finish time of the last batch sent.
    private long _virtualTime;

    // The bytes in the send queues to a quorum.
    private long _unsent;

    public Lane Lane { get; } = lanes.All[context.Committee.PositionOf(context.Self)];

    public long QueuedBytes { get; private set; }

    /// <summary>Whether the send queues to a quorum still hold batches, so that no other way of sending would be faster.</summary>
    public bool IsSending => _unsent > 0;

    // The replica takes a step at least four times per timeout, so the links do not run dry.
    private bool HasFilledLinks => context.Queues.Read is not null && context.SendTime(_unsent) > context.Timeout / 2;

    public void TakeOver(LaneSender earlier) => _readers.UnionWith(earlier._readers.Where(context.Committee.Contains));

    /// <summary>Queues a batch behind earlier batches of the same client, but not behind the backlog of other clients.</summary>
    public void Enqueue(WaitingBatch waiting)
    {
        waiting.Delivery = Delivery.Queued;
        waiting.LanePosition = Math.Max(_virtualTime, waiting.Client.NextLanePosition);
        waiting.Client.NextLanePosition = waiting.LanePosition + waiting.Batch.Encoded.Length;
        QueuedBytes += waiting.Batch.Encoded.Length;
        _queued.Add(waiting);
    }

    /// <summary>
    /// Delays a batch that another gateway also has. The batch is sent only if no lane or block delivers it within a view timeout.
    /// </summary>
    public void Hold(WaitingBatch waiting)
    {
        waiting.Delivery = Delivery.Retry;
        _retries.Add(waiting);
    }

    public bool IsHeld(WaitingBatch waiting) => waiting.Delivery == Delivery.Retry && _retries.Contains(waiting);

    /// <summary>Forgets a batch that has left the mempool.</summary>
    public void Forget(WaitingBatch waiting)
    {
        if (waiting.Delivery == Delivery.Queued)
            Dequeue(waiting);
        else if (waiting.Delivery == Delivery.Retry)
            _retries.Remove(waiting);
    }

    /// <summary>Starts the timeouts of the batches that have left for a quorum.</summary>
    public void ReadSendQueues()
    {
        var backlog = _leaving.Count > 0 ? context.BacklogToQuorum() : default;
        _unsent = backlog.Bytes;
        if (backlog.Age > FullAfter)
            context.NoteFull();
        while (_leaving.TryPeek(out var oldest) && (_unsent == 0 || context.Now - backlog.Age > oldest.QueuedAt + FullAfter))
            _leaving.Dequeue().Pending.Disseminated ??= context.Now;
    }

    /// <summary>Sends the batches that are due.</summary>
    public void Send()
    {
        while (_retries.Min is { } retry && context.Now - retry.Pending.Arrived >= context.Timeout)
        {
            _retries.Remove(retry);
            if (!lanes.Find(retry.Batch).Any())
                Enqueue(retry);
        }

        while (_queued.Min is { } next && Lane.Bytes + next.Batch.Encoded.Length <= lanes.MaxBytes && !HasFilledLinks)
        {
            Dequeue(next);
            // Another gateway has sent the batch meanwhile.
            if (lanes.Find(next.Batch).Any())
            {
                next.Delivery = Delivery.Retry;
                continue;
            }

            _unsent += next.Batch.Encoded.Length;
            _virtualTime = Math.Max(_virtualTime, next.LanePosition + next.Batch.Encoded.Length);
            _leaving.Enqueue((next.Pending, context.Now));
            var batch = MessageOf(lanes.Add(Lane, Lane.Last == 0 ? firstNumber : Lane.Last + 1, next.Batch, context.Now));
            foreach (var peer in context.Committee.Validators.Where(_readers.Contains))
                context.Send(peer, batch);
        }
    }

    /// <summary>
    /// Sends each newly connected peer all uncommitted batches of the lane, because its watermark will stand for all earlier batches too.
    /// </summary>
    public void UpdateReaders()
    {
        foreach (var peer in context.Committee.Validators)
        {
            if (peer == context.Self || !context.Reads(peer))
            {
                _readers.Remove(peer);
            }
            else if (_readers.Add(peer))
            {
                foreach (var entry in Lane.Entries.Values)
                    context.Send(peer, MessageOf(entry));
            }
        }
    }

    private static LaneBatch MessageOf(LaneEntry entry) => new(entry.Number, entry.Batch) { IsObsolete = () => entry.IsGone };

    private void Dequeue(WaitingBatch waiting)
    {
        _queued.Remove(waiting);
        QueuedBytes -= waiting.Batch.Encoded.Length;
        waiting.Delivery = Delivery.ByOrigin;
    }
}
