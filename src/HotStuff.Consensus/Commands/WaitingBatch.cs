namespace HotStuff.Consensus;

/// <summary>
/// All pending copies of one batch key. Each origin has its own copy, so no origin depends on another's share of a block.
/// </summary>
/// <param name="arrived">When the first copy arrived.</param>
internal sealed class PendingBatch(TimeSpan arrived)
{
    /// <summary>Later copies and signatures do not reset this time, so they restart no timeout.</summary>
    public TimeSpan Arrived => arrived;

    /// <summary>When a lane first delivered the batch to this replica, or took it from this replica to a quorum. Set only once.</summary>
    public TimeSpan? Disseminated { get; set; }

    public SentCopies Forwarded { get; } = new();

    public List<WaitingBatch> Copies { get; } = new(1);

    /// <summary>The number of the latest <see cref="BlockSelection"/> that took a copy, so that it takes no second one.</summary>
    public long SelectedBy { get; set; }

    public WaitingBatch? CopyIn(OriginQueue queue)
    {
        foreach (var copy in Copies)
        {
            if (copy.Queue == queue)
                return copy;
        }

        return null;
    }
}

/// <summary>Which lane is responsible for delivering a copy to the other replicas.</summary>
internal enum Delivery
{
    /// <summary>The lane of the copy's origin, if that lane contains the batch.</summary>
    ByOrigin,

    /// <summary>This replica's lane, as soon as the peers have room for the batch.</summary>
    Queued,

    /// <summary>Any lane, since the client submitted the batch to another gateway first.</summary>
    Retry,
}

/// <summary>One origin's copy of a pending batch.</summary>
internal sealed class WaitingBatch
{
    public WaitingBatch(PendingBatch pending, OriginQueue queue, CommandBatch batch)
    {
        Pending = pending;
        Queue = queue;
        Batch = batch;
        InClient = new LinkedListNode<WaitingBatch>(this);
        InOrigin = new LinkedListNode<WaitingBatch>(this);
    }

    public PendingBatch Pending { get; }

    public OriginQueue Queue { get; }

    /// <summary>Numbers the copies of a mempool in the order of their arrival.</summary>
    public long Serial { get; init; }

    /// <summary>These commands with the signature that expires last.</summary>
    public CommandBatch Batch { get; set; }

    public LinkedListNode<WaitingBatch> InClient { get; }

    public LinkedListNode<WaitingBatch> InOrigin { get; }

    /// <summary>The client's queue within <see cref="Queue"/>.</summary>
    public ClientQueue Client { get; set; } = null!;

    public Delivery Delivery { get; set; }

    /// <summary>While the copy is <see cref="Delivery.Queued"/>: its position in the fair queue of this replica's lane.</summary>
    public long LanePosition { get; set; }

    /// <summary>
    /// Whether an earlier call of <see cref="Mempool.Overdue"/> has seen this copy, so that the next call may return it. Returning the copy
    /// clears the flag.
    /// </summary>
    public bool WaitedBefore { get; set; }
}
