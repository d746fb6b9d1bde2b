namespace HotStuff.Consensus;

/// <summary>All pending batches under one key. Each origin has its own copy, so none depends on another's share of a block.</summary>
/// <param name="arrived">When the first copy arrived.</param>
internal sealed class PendingBatch(TimeSpan arrived)
{
    /// <summary>Every wait for this batch counts from here. Further copies and signatures do not change it.</summary>
    public TimeSpan Arrived => arrived;

    public List<WaitingSegment> Copies { get; } = new(1);

    /// <summary>The latest selection that took a copy.</summary>
    public long SelectedBy { get; set; }

    public WaitingSegment? CopyIn(OriginQueue queue)
    {
        foreach (var copy in Copies)
        {
            if (copy.Queue == queue)
                return copy;
        }

        return null;
    }
}

/// <summary>Which lane is to bring a copy to the other replicas.</summary>
internal enum Delivery
{
    /// <summary>The lane of its origin, if that lane has it.</summary>
    ByOrigin,

    /// <summary>The own lane, as soon as the peers have room for it.</summary>
    Queued,

    /// <summary>Any lane, since the client gave the batch to another gateway first.</summary>
    Retry,
}

/// <summary>One origin's copy of a pending batch.</summary>
internal sealed class WaitingSegment
{
    public WaitingSegment(PendingBatch batch, OriginQueue queue, CommandSegment segment)
    {
        Batch = batch;
        Queue = queue;
        Segment = segment;
        InClient = new LinkedListNode<WaitingSegment>(this);
        InOrigin = new LinkedListNode<WaitingSegment>(this);
    }

    public PendingBatch Batch { get; }

    public OriginQueue Queue { get; }

    /// <summary>Numbers the copies of a mempool in the order of their arrival.</summary>
    public long Serial { get; init; }

    /// <summary>The signature of these commands that expires last.</summary>
    public CommandSegment Segment { get; set; }

    public LinkedListNode<WaitingSegment> InClient { get; }

    public LinkedListNode<WaitingSegment> InOrigin { get; }

    /// <summary>The queue of its client in <see cref="Queue"/>.</summary>
    public ClientQueue Client { get; set; } = null!;

    public Delivery Delivery { get; set; }

    /// <summary>While it is <see cref="Delivery.Queued"/>: its place in the fair queue of the own lane.</summary>
    public long LaneTurn { get; set; }

    /// <summary>Whether the last overdue check saw it.</summary>
    public bool WaitedBefore { get; set; }
}
