using HotStuff.Consensus;

namespace HotStuff.Cluster.Clients;

/// <summary>Shares execution time fairly among a replica's clients.</summary>
/// <remarks>
/// Consensus orders expensive commands much faster than they execute, and the order is final. So the replica submits little work at a time.
/// It schedules clients by execution time, estimated from their latest commands. This is local policy: replicas need not agree on it.
/// </remarks>
internal sealed class ExecutionTurns(int replicas, TimeProvider time, Action<CommandSegment> order)
{
    // Limit of estimated work in flight, over all replicas. It exceeds the consensus latency, so execution never runs dry.
    private static readonly TimeSpan MostWork = TimeSpan.FromMilliseconds(250);

    // A batch this cheap skips the queue if it is its client's only one.
    private static readonly TimeSpan NextToNothing = TimeSpan.FromMilliseconds(1);

    // Commands can be lost. After this long without a completion, work in flight is written off.
    private static readonly TimeSpan LongestSilence = TimeSpan.FromSeconds(5);

    private readonly TimeSpan _mostWork = MostWork / replicas;
    private readonly FairTurns<ClientId, Turn> _waiting = new();
    private readonly Dictionary<SegmentKey, Turn> _abandoned = [];
    private TimeSpan _work;
    private long _round;
    private long _heard = time.GetTimestamp();

    /// <summary>Schedules a batch. A retry of a submitted batch is resubmitted at once.</summary>
    public void Order(Turn turn, CommandSegment segment)
    {
        var isNew = turn.Segment is null;
        // The same commands may come again with a signature that is valid for longer.
        turn.Segment = segment;
        if (turn.Round is not null)
            order(segment);
        else if (isNew && turn.IsAlone && turn.Expected <= NextToNothing)
            Begin(turn, segment);
        else if (isNew)
            _waiting.Add(segment.Client, turn);
    }

    /// <summary>Ends the turn of an executed or dropped batch.</summary>
    public void End(Turn turn)
    {
        if (turn.Round == _round)
            _work -= turn.Work;
        turn.End();
        _heard = time.GetTimestamp();
    }

    /// <summary>Handles a disconnect. A submitted batch will still execute, and counts until then.</summary>
    public void Abandon(Turn turn)
    {
        if (turn.Round != _round || !_abandoned.TryAdd(turn.Segment!.Key, turn))
            End(turn);
    }

    public void Executed(SegmentKey key)
    {
        if (_abandoned.Remove(key, out var turn))
            End(turn);
    }

    /// <summary>Submits waiting batches while there is room.</summary>
    public void GoOn()
    {
        if (_waiting.Count > 0 && _work >= _mostWork && time.GetElapsedTime(_heard) >= LongestSilence)
        {
            (_work, _round, _heard) = (TimeSpan.Zero, _round + 1, time.GetTimestamp());
            _abandoned.Clear();
        }

        while (_waiting.Count > 0 && _work < _mostWork)
        {
            var (client, turn) = _waiting.Next();
            if (!turn.IsOver)
                Begin(turn, turn.Segment!);
            _waiting.Charge(client, turn.Work);
        }
    }

    private void Begin(Turn turn, CommandSegment segment)
    {
        turn.Begin(_round);
        _work += turn.Work;
        order(segment);
    }

    /// <summary>A client's cost estimate.</summary>
    public sealed class Client
    {
        // The initial estimate exceeds the cost of most commands.
        private double _seconds = 50e-6;
        private double _commands = 1;

        /// <summary>Number of pending batches.</summary>
        public int Turns { get; set; }

        /// <summary>Updates the estimate; the latest commands count as much as all before them.</summary>
        public void Measure(int commands, TimeSpan took) =>
            (_seconds, _commands) = ((_seconds / 2) + took.TotalSeconds, (_commands / 2) + commands);

        public TimeSpan CostOf(int commands) => TimeSpan.FromSeconds(_seconds / _commands * commands);
    }

    /// <summary>Scheduling state of one client batch.</summary>
    public sealed class Turn
    {
        private readonly Client _client;

        public Turn(Client client)
        {
            _client = client;
            _client.Turns++;
        }

        /// <summary>The commands; null until they may be ordered.</summary>
        public CommandSegment? Segment { get; set; }

        /// <summary>The accounting round of the submission; null until then.</summary>
        public long? Round { get; private set; }

        /// <summary>The cost estimated at submission; zero until then.</summary>
        public TimeSpan Work { get; private set; }

        public bool IsOver { get; private set; }

        public bool IsAlone => _client.Turns == 1;

        public TimeSpan Expected => _client.CostOf(Segment!.Count);

        public void Begin(long round) => (Round, Work) = (round, Expected);

        public void End()
        {
            IsOver = true;
            _client.Turns--;
        }
    }
}

/// <summary>
/// Serves the client with the least cost so far (start-time fair queueing). A new client starts at the cost of the one being served, so it
/// has neither debt nor credit. Each client's items stay in order.
/// </summary>
internal sealed class FairTurns<TClient, TItem>
    where TClient : notnull
{
    // An idle client is remembered until the others reach its cost.
    private readonly Dictionary<TClient, Queue<TItem>> _items = [];
    private readonly PriorityQueue<TClient, (double Cost, long Number)> _clients = new();
    private double _cost;
    private long _number;

    public int Count { get; private set; }

    public void Add(TClient client, TItem item)
    {
        if (!_items.TryGetValue(client, out var items))
        {
            _items.Add(client, items = new Queue<TItem>());
            Enqueue(client, 0);
        }

        items.Enqueue(item);
        Count++;
    }

    /// <summary>Takes the next item; there must be one. To be followed by <see cref="Charge"/>.</summary>
    public (TClient Client, TItem Item) Next()
    {
        while (true)
        {
            _clients.TryDequeue(out var client, out var rank);
            _cost = rank.Cost;
            if (_items[client!].TryDequeue(out var item))
            {
                Count--;
                return (client!, item);
            }

            _items.Remove(client!);
        }
    }

    /// <summary>Charges the cost of the item taken last.</summary>
    public void Charge(TClient client, TimeSpan cost) => Enqueue(client, cost.TotalSeconds);

    // Ties go to the client that has waited longest.
    private void Enqueue(TClient client, double cost) => _clients.Enqueue(client, (_cost + cost, _number++));
}
