using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>
/// Uncommitted commands. Each origin (the local clients, each forwarding peer) has a bounded queue and a fair block share, so none
/// displaces another. Batches stay until committed, because their block may be abandoned.
/// </summary>
public sealed class Mempool
{
    private const int RememberedCommits = 8_192;

    // Blocks per precedence turn. Fewer would favour origins with block-sized batches.
    private const int TurnsToPrecedence = 4;

    private readonly MempoolBounds _bounds;
    private readonly OriginQueue _own;
    private readonly List<OriginQueue> _queues = [];
    private readonly Dictionary<ReplicaId, OriginQueue> _byPeer = [];
    private readonly Dictionary<SegmentKey, WaitingSegment> _byKey = [];
    private readonly HashSet<SegmentKey> _committed = [];
    private readonly Queue<SegmentKey> _committedOrder = new();
    private OriginQueue? _unnamed;
    private Height _firstExpiry = new(long.MaxValue);
    private long _selections;
    private long _turn;
    private int _first;
    private int _began;

    /// <summary>Creates a mempool.</summary>
    public Mempool(MempoolBounds bounds)
    {
        _bounds = bounds;
        _own = new OriginQueue(bounds.OwnCommands, bounds.OwnBytes);
        _queues.Add(_own);
    }

    /// <summary>Gives every origin the same bounds.</summary>
    public Mempool(int maxCommands, long maxBytes)
        : this(new MempoolBounds(maxCommands, maxBytes, maxCommands, maxBytes))
    {
    }

    /// <summary>Number of pending commands.</summary>
    public int Commands { get; private set; }

    /// <summary>Retained bytes, counting each origin's copy.</summary>
    public long Bytes { get; private set; }

    /// <summary>Pending commands of local clients.</summary>
    public int OwnCommands => _own.Commands;

    /// <summary>Pending bytes of local clients.</summary>
    public long OwnBytes => _own.Bytes;

    /// <summary>Whether nothing waits.</summary>
    public bool IsEmpty => _byKey.Count == 0;

    /// <summary>Adds a batch to the local queue if <paramref name="own"/>, otherwise to one shared peer queue.</summary>
    public bool Add(CommandSegment segment, bool own) => Add(segment, own ? _own : _unnamed ??= NewPeerQueue());

    /// <summary>
    /// Adds a batch; false if its queue is full. Ignores duplicates and recently committed batches. <paramref name="forwardedBy"/> is null
    /// for local batches, which this replica must disseminate (<see cref="Overdue"/>).
    /// </summary>
    public bool Add(CommandSegment segment, ReplicaId? forwardedBy) => Add(segment, forwardedBy is { } peer ? QueueOf(peer) : _own);

    /// <summary>Selects each origin's oldest batches in equal shares, without removing them. The first may exceed the limits.</summary>
    /// <remarks>
    /// <paramref name="taken"/> holds the batches of uncommitted ancestors. <paramref name="turn"/> numbers this replica's blocks. In some
    /// turns a rotating origin goes first, so that large batches do not starve.
    /// </remarks>
    public ImmutableArray<CommandSegment> Pick(IReadOnlySet<SegmentKey> taken, int maxCommands, int maxBytes, long turn) =>
        Pick(taken, maxCommands, maxBytes, turn, admits: null);

    internal ImmutableArray<CommandSegment> Pick(
        IReadOnlySet<SegmentKey> taken, int maxCommands, int maxBytes, long turn, Func<CommandSegment, bool>? admits)
    {
        if (turn != _turn)
        {
            if (HasPrecedence(_turn))
                _first = (_began + 1) % _queues.Count;
            _turn = turn;
        }

        var selection = new BlockSelection(++_selections, taken, maxCommands, maxBytes) { Admits = admits };
        for (var i = 0; i < _queues.Count; i++)
            selection.Add(_queues[(_first + i) % _queues.Count]);
        var selected = selection.Select(HasPrecedence(turn));
        if (selection.Began is { } began)
            _began = _queues.IndexOf(began);
        return selected;
    }

    /// <summary>Selects batches without advancing the turn.</summary>
    public ImmutableArray<CommandSegment> Pick(IReadOnlySet<SegmentKey> taken, int maxCommands, int maxBytes) =>
        Pick(taken, maxCommands, maxBytes, _turn);

    /// <summary>Selects the oldest local batches that fit, except <paramref name="taken"/>.</summary>
    public ImmutableArray<CommandSegment> PickOwn(IReadOnlySet<SegmentKey> taken, int maxCommands, int maxBytes)
    {
        var selection = new BlockSelection(++_selections, taken, maxCommands, maxBytes);
        selection.Add(_own);
        return selection.Select();
    }

    /// <summary>Whether a pending batch is local.</summary>
    public bool IsOwn(SegmentKey key) => _byKey.TryGetValue(key, out var known) && known.CopyIn(_own) is not null;

    /// <summary>Removes a committed block's commands.</summary>
    public void Remove(Block committed)
    {
        foreach (var segment in committed.Segments)
        {
            Remove(segment.Key);
            if (_committed.Add(segment.Key))
                _committedOrder.Enqueue(segment.Key);
            if (_committedOrder.Count > RememberedCommits)
                _committed.Remove(_committedOrder.Dequeue());
        }
    }

    /// <summary>Whether a batch is among the last committed ones.</summary>
    internal bool WasCommitted(SegmentKey key) => _committed.Contains(key);

    /// <summary>Empties the mempool and returns the local batches.</summary>
    internal ImmutableArray<CommandSegment> Clear()
    {
        var own = PickOwn(new HashSet<SegmentKey>(), int.MaxValue, int.MaxValue);
        foreach (var key in _byKey.Keys.ToList())
            Remove(key);
        return own;
    }

    /// <summary>Removes batches expired at this height. They would get no votes and prevent idling.</summary>
    public void Expire(Height height)
    {
        if (height <= _firstExpiry)
            return;
        _firstExpiry = new Height(long.MaxValue);
        foreach (var (key, waiting) in _byKey.ToList())
        {
            if (waiting.Segment.ValidUntil < height)
                Remove(key);
            else
                NoteExpiry(waiting.Segment);
        }
    }

    /// <summary>
    /// Returns the oldest local batches already pending at the previous call. One block's worth starts all peers' timers without flooding
    /// them. Messages get lost, so batches recur, at most every second call.
    /// </summary>
    public ImmutableArray<CommandSegment> Overdue(int maxCommands, int maxBytes)
    {
        var overdue = ImmutableArray.CreateBuilder<CommandSegment>();
        var isFull = false;
        for (var waiting = _own.First; waiting is not null; waiting = waiting.Next)
        {
            var segment = waiting.Segment;
            if (!waiting.WaitedBefore || isFull)
            {
                waiting.WaitedBefore = true;
                continue;
            }

            maxCommands -= segment.Count;
            maxBytes -= segment.Encoded.Length;
            isFull = overdue.Count > 0 && (maxCommands < 0 || maxBytes < 0);
            if (isFull)
                continue;
            overdue.Add(segment);
            waiting.WaitedBefore = false;
        }

        return overdue.ToImmutable();
    }

    private static bool HasPrecedence(long turn) => turn % TurnsToPrecedence == TurnsToPrecedence - 1;

    private bool Add(CommandSegment segment, OriginQueue queue)
    {
        if (_committed.Contains(segment.Key))
            return true;
        NoteExpiry(segment);
        var isKnown = _byKey.TryGetValue(segment.Key, out var known);
        if (isKnown && known!.CopyIn(queue) is { } waiting)
        {
            waiting.Renew(segment);
            return true;
        }

        if (queue.TryAdd(segment) is not { } added)
            return false;

        Bytes += segment.Encoded.Length;
        if (isKnown)
        {
            known!.Link(added);
            // All copies get the latest expiry.
            known.Renew(segment);
            known.Renew(known.Segment);
            return true;
        }

        Commands += segment.Count;
        _byKey.Add(segment.Key, added);
        return true;
    }

    private void NoteExpiry(CommandSegment segment)
    {
        if (segment.ValidUntil < _firstExpiry)
            _firstExpiry = segment.ValidUntil;
    }

    private void Remove(SegmentKey key)
    {
        if (!_byKey.Remove(key, out var first))
            return;
        Commands -= key.Count;
        var copy = first;
        do
        {
            copy.Queue.Remove(copy);
            Bytes -= copy.Segment.Encoded.Length;
            copy = copy.NextCopy;
        }
        while (copy != first);
    }

    private OriginQueue QueueOf(ReplicaId peer)
    {
        if (!_byPeer.TryGetValue(peer, out var queue))
            _byPeer.Add(peer, queue = NewPeerQueue());
        return queue;
    }

    private OriginQueue NewPeerQueue()
    {
        var queue = new OriginQueue(_bounds.PeerCommands, _bounds.PeerBytes);
        _queues.Add(queue);
        return queue;
    }
}
