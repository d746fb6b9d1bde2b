using HotStuff.Consensus;

namespace HotStuff.Cluster.Clients;

/// <summary>Shares execution time fairly among a replica's clients.</summary>
/// <remarks>
/// Consensus orders expensive commands much faster than they execute, and the order is final. So the replica submits little work at a time.
/// It schedules clients by execution time, estimated from their latest commands. This is local policy: replicas need not agree on it.
/// </remarks>
internal sealed class ExecutionScheduler(int replicas, TimeProvider time, Action<CommandSegment> order)
{
    // Limit of estimated work in flight, over all replicas. It exceeds the consensus latency, so execution never runs out of work.
    private static readonly TimeSpan MaxWorkInAll = TimeSpan.FromMilliseconds(250);

    // A client's minimum share of that limit, however many clients there are.
    private static readonly TimeSpan MinShare = TimeSpan.FromMilliseconds(1);

    // Batches can be lost, so each stops counting as in flight this long after its submission, regardless of other batches.
    private static readonly TimeSpan MaxCounted = TimeSpan.FromSeconds(5);

    private readonly TimeSpan _maxWork = MaxWorkInAll / replicas;
    private readonly FairQueue<ClientId, Ticket> _waiting = new(ticket => ticket.IsOver);
    private readonly LinkedList<Submitted> _counted = [];
    private readonly Dictionary<ClientId, TimeSpan> _workOf = [];
    private TimeSpan _work;

    /// <summary>Schedules a batch. A batch that was already submitted is submitted again at once.</summary>
    public void Order(Ticket ticket, CommandSegment segment)
    {
        var isNew = ticket.Segment is null;
        // Keep the latest copy, because the same commands may come again with a signature that is valid for longer.
        ticket.Segment = segment;
        if (ticket.HasBegun)
            order(segment);
        else if (isNew && FitsShare(segment.Client, ticket.Expected))
            Begin(ticket, segment);
        else if (isNew)
            _waiting.Add(segment.Client, ticket);
    }

    /// <summary>Releases the scheduling slot of an executed or dropped batch.</summary>
    public void End(Ticket ticket)
    {
        ticket.IsOver = true;
        ticket.Segment = null;
        if (ticket.Counted is { List: not null } counted)
            Uncount(counted);
    }

    /// <summary>Submits waiting batches while there is capacity.</summary>
    public void SubmitWaiting()
    {
        while (_waiting.Count > 0 && _counted.First is { } oldest && time.GetElapsedTime(oldest.Value.At) >= MaxCounted)
            Uncount(oldest);

        while (_waiting.Count > 0 && _work < _maxWork)
        {
            var (client, ticket) = _waiting.Next();
            _waiting.Charge(client, ticket.IsOver ? TimeSpan.Zero : Begin(ticket, ticket.Segment!));
        }
    }

    /// <summary>
    /// Whether the batch keeps its client within an equal share of the limit. Such a batch skips the queue, so other clients cannot block
    /// it by filling the limit.
    /// </summary>
    private bool FitsShare(ClientId client, TimeSpan expected)
    {
        var work = _workOf.GetValueOrDefault(client) + expected;
        return !_waiting.HasItemsOf(client) && (work <= MinShare || work <= _maxWork / (_workOf.Count + 1));
    }

    private TimeSpan Begin(Ticket ticket, CommandSegment segment)
    {
        var work = ticket.Expected;
        ticket.Counted = _counted.AddLast(new Submitted(segment.Client, work, time.GetTimestamp()));
        AddWork(segment.Client, work);
        order(segment);
        return work;
    }

    private void Uncount(LinkedListNode<Submitted> counted)
    {
        _counted.Remove(counted);
        AddWork(counted.Value.Client, -counted.Value.Work);
    }

    private void AddWork(ClientId client, TimeSpan work)
    {
        _work += work;
        var own = _workOf.GetValueOrDefault(client) + work;
        if (own == TimeSpan.Zero)
            _workOf.Remove(client);
        else
            _workOf[client] = own;
    }

    /// <summary>The estimated work of a submitted batch.</summary>
    public readonly record struct Submitted(ClientId Client, TimeSpan Work, long At);

    /// <summary>A client's cost estimate.</summary>
    public sealed class Client
    {
        // The initial estimate exceeds the cost of most commands.
        private double _seconds = 50e-6;
        private double _commands = 1;

        /// <summary>Updates the estimate; the latest commands count as much as all before them.</summary>
        public void Measure(int commands, TimeSpan took) =>
            (_seconds, _commands) = ((_seconds / 2) + took.TotalSeconds, (_commands / 2) + commands);

        public TimeSpan CostOf(int commands) => TimeSpan.FromSeconds(_seconds / _commands * commands);
    }

    /// <summary>Scheduling state of one client batch.</summary>
    public sealed class Ticket(Client client)
    {
        /// <summary>The commands; null until they may be ordered, and after the batch was executed or dropped.</summary>
        public CommandSegment? Segment { get; set; }

        /// <summary>Null until the batch is submitted. The node is in the list while the work counts as in flight.</summary>
        public LinkedListNode<Submitted>? Counted { get; set; }

        public bool HasBegun => Counted is not null;

        public bool IsOver { get; set; }

        public TimeSpan Expected => client.CostOf(Segment!.Count);
    }
}
