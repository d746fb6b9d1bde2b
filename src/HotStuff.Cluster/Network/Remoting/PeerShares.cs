using System.Runtime.InteropServices;
using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Network;

/// <summary>
/// The peer messages of one mailbox: a FIFO queue per peer, with max-min fair shares of the capacity and of the actor's time. All
/// unauthenticated connections together count as one peer, and are served round-robin within that share. All observer nodes together
/// count as one peer too, with one FIFO queue, which none can flood (<see cref="ObserverNodeGate"/>). Not thread-safe.
/// </summary>
/// <remarks>
/// When full, it drops from the longest queue, so a peer may use capacity that others leave free. Messages leave in order of arrival,
/// except that a peer is skipped while it has used <see cref="Slack"/> more time than another peer with waiting messages.
/// </remarks>
internal sealed class PeerShares(int maxMessages, long maxBytes)
{
    /// <summary>Limit of unauthenticated connections with waiting messages. Closed ones count, so the gate's limit is not enough.</summary>
    public const int MaxUnauthenticated = 256;

    /// <summary>Longer than the usual backlog, so that honest load keeps its order across peers.</summary>
    public static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// The maximum time credit that a quiet peer accumulates. It exceeds the slack, so such a peer overtakes a flooding peer at once.
    /// </summary>
    private static readonly TimeSpan MaxCredit = 4 * Slack;

    private readonly Dictionary<ReplicaId, Share> _peers = [];
    private readonly Share _unauthenticated = new();
    private readonly Share _observers = new();
    private readonly List<Share> _waiting = [];
    private long _bytes;

    // A share whose queue becomes non-empty counts as having used at least _floor. _mostUsed is the maximum over all shares.
    private TimeSpan _floor;
    private TimeSpan _maxUsed;

    public int Count { get; private set; }

    public Func<ObserverNodes> Observers { get; set; } = () => ObserverNodes.None;

    /// <summary>Queues a message. Returns the number of messages dropped: this one, or those of longer queues.</summary>
    public int Add(TrafficOwner owner, Entry entry)
    {
        // Without a backlog no peer has delayed another, so past usage is forgotten.
        if (Count == 0)
            _floor = _maxUsed;
        var share = ShareOf(owner.Peer);
        if (share != _unauthenticated && owner.Connection is not null && _unauthenticated.Find(owner.Connection) is { } early)
        {
            while (early.Count > 0)
                Put(share, connection: null, Remove(_unauthenticated, early));
        }

        var connection = share == _unauthenticated ? owner.Connection : null;
        var dropped = 0;
        for (; Count >= maxMessages || _bytes + entry.Size > maxBytes; dropped++)
        {
            if (!TryEvict(share, connection, entry.Size))
                return dropped + 1;
        }

        Put(share, connection, entry);
        for (; _unauthenticated.Queues.Count > MaxUnauthenticated; dropped++)
            Remove(_unauthenticated, _unauthenticated.Queues[0]);
        return dropped;
    }

    /// <summary>Puts the rest of an interrupted message back, ahead of its peer's other messages.</summary>
    public void Resume(TrafficOwner owner, Envelope envelope, int size)
    {
        var share = ShareOf(owner.Peer);
        Put(share, share == _unauthenticated ? owner.Connection : null, new Entry(envelope, size, Entry.Resumed));
    }

    /// <summary>Takes the next message in fair order, unless it arrived after <paramref name="arrivedBefore"/>.</summary>
    public bool TryTake(long arrivedBefore, out Envelope envelope)
    {
        envelope = default;
        var min = TimeSpan.MaxValue;
        foreach (var share in _waiting)
            min = share.Used < min ? share.Used : min;
        Share? next = null;
        foreach (var share in _waiting)
        {
            if (share.Used <= min + Slack && share.NextArrival < (next?.NextArrival ?? arrivedBefore))
                next = share;
        }

        if (next is null)
            return false;
        _floor = Max(_floor, min - MaxCredit);
        var queue = next.Queues[0];
        var entry = Remove(next, queue);
        if (next.Queues.Count > 1 && next.Queues.Remove(queue))
            next.Queues.Add(queue);
        Charge(next, EstimatedCost(entry.Size));
        envelope = entry.Envelope;
        return true;
    }

    /// <summary>Charges measured time, in addition to the size-based estimate that every message is charged.</summary>
    public void Charge(TrafficOwner owner, TimeSpan time) => Charge(ShareOf(owner.Peer), time);

    private static TimeSpan EstimatedCost(int bytes) => TimeSpan.FromMicroseconds(20 + (bytes / 1024));

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private void Charge(Share share, TimeSpan time)
    {
        share.Used += time;
        _maxUsed = Max(_maxUsed, share.Used);
    }

    private Share ShareOf(ReplicaId? peer) =>
        peer is not { } id ? _unauthenticated
        : Observers().Contains(id) ? _observers
        : CollectionsMarshal.GetValueRefOrAddDefault(_peers, id, out _) ??= new Share();

    /// <summary>Drops the oldest message of the longest queue; false if the new message would make its own queue the longest.</summary>
    private bool TryEvict(Share own, IFrameSource? connection, int size)
    {
        var byCount = Count >= maxMessages;
        var added = byCount ? 1 : size;
        var share = own;
        var max = own.Length(byCount) + added;
        foreach (var other in _waiting)
        {
            if (other.Length(byCount) <= max)
                continue;
            share = other;
            max = other.Length(byCount);
        }

        Backlog? longest = null;
        max = share == own ? (own.Find(connection)?.Length(byCount) ?? 0) + added : 0;
        foreach (var queue in share.Queues)
        {
            if (queue.Length(byCount) <= max)
                continue;
            longest = queue;
            max = queue.Length(byCount);
        }

        if (longest is not null)
            Remove(share, longest);
        return longest is not null;
    }

    private void Put(Share share, IFrameSource? connection, Entry entry)
    {
        if (share.Count++ == 0)
        {
            share.Used = Max(share.Used, _floor);
            _waiting.Add(share);
        }

        if (share.Find(connection) is not { } queue)
            share.Queues.Add(queue = new Backlog(connection));
        queue.Add(entry);
        share.Bytes += entry.Size;
        _bytes += entry.Size;
        Count++;
    }

    private Entry Remove(Share share, Backlog queue)
    {
        var entry = queue.Take();
        share.Bytes -= entry.Size;
        _bytes -= entry.Size;
        Count--;
        if (--share.Count == 0)
            _waiting.Remove(share);
        // A peer keeps its one queue, to save allocations.
        if (share == _unauthenticated && queue.Count == 0)
            share.Queues.Remove(queue);
        return entry;
    }

    /// <summary>A waiting message. <paramref name="Arrival"/> numbers the messages of a mailbox.</summary>
    public readonly record struct Entry(Envelope Envelope, int Size, long Arrival)
    {
        /// <summary>The arrival number of an interrupted message, which is older than all that still wait.</summary>
        public const long Resumed = 0;
    }

    private sealed class Share
    {
        /// <summary>
        /// One queue for an authenticated peer. For unauthenticated senders, one queue per connection, in round-robin order.
        /// </summary>
        public List<Backlog> Queues { get; } = [];

        public TimeSpan Used { get; set; }

        public int Count { get; set; }

        public long Bytes { get; set; }

        public long NextArrival => Queues[0].Next.Arrival;

        public long Length(bool byCount) => byCount ? Count : Bytes;

        public Backlog? Find(IFrameSource? connection)
        {
            foreach (var queue in Queues)
            {
                if (queue.Connection == connection)
                    return queue;
            }

            return null;
        }
    }

    private sealed class Backlog(IFrameSource? connection)
    {
        private readonly Stack<Entry> _resumed = [];
        private readonly Queue<Entry> _entries = [];
        private long _bytes;

        public IFrameSource? Connection => connection;

        public int Count => _resumed.Count + _entries.Count;

        public Entry Next => _resumed.TryPeek(out var resumed) ? resumed : _entries.Peek();

        public long Length(bool byCount) => byCount ? Count : _bytes;

        public void Add(Entry entry)
        {
            if (entry.Arrival == Entry.Resumed)
                _resumed.Push(entry);
            else
                _entries.Enqueue(entry);
            _bytes += entry.Size;
        }

        public Entry Take()
        {
            var entry = _resumed.TryPop(out var resumed) ? resumed : _entries.Dequeue();
            _bytes -= entry.Size;
            return entry;
        }
    }
}

/// <summary>The peer whose share of a mailbox a message uses.</summary>
/// <param name="Peer">
/// The authenticated sender, which need not be the signer of a replayed message; null if the sender is not authenticated.
/// </param>
/// <param name="Connection">Keeps the order of a connection's messages while it becomes authenticated.</param>
internal readonly record struct TrafficOwner(ReplicaId? Peer, IFrameSource? Connection = null)
{
    public static TrafficOwner Of(IFrameSource? connection) => new(connection?.Peer, connection);
}

/// <summary>A message that may use a peer's share of a mailbox.</summary>
internal interface IOwnedTraffic
{
    /// <summary>Null if no peer caused the message.</summary>
    TrafficOwner? Owner { get; }

    /// <summary>Bytes retained in memory; 0 if negligible.</summary>
    int Bytes { get; }
}

/// <summary>The rest of a peer's message, which an actor has interrupted and sent to itself so that other peers can be served.</summary>
internal interface IInterruptedTraffic : IOwnedTraffic;
