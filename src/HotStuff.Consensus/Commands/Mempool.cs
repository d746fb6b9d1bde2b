using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>
/// Uncommitted commands. Each origin (the local clients, each forwarding peer) has a bounded queue and a fair share of each block, so no
/// origin can displace another. Within an origin, clients share equally. Batches stay until committed, because their block may be
/// abandoned.
/// </summary>
internal sealed class Mempool
{
    private const int RememberedCommits = 8_192;

    // In one of every four blocks that a replica proposes, one origin picks first, whatever the size of its batch. Doing so more often
    // would favour origins whose batches fill a block.
    private const int ProposalsToPrecedence = 4;

    private static readonly Comparer<WaitingSegment> ByExpiry = Comparer<WaitingSegment>.Create((one, other) =>
        (one.Segment.ValidUntil.Number, one.Serial).CompareTo((other.Segment.ValidUntil.Number, other.Serial)));

    private readonly MempoolBounds _bounds;
    private readonly OriginQueue _own;
    private readonly List<OriginQueue> _queues = [];
    private readonly Dictionary<ReplicaId, OriginQueue> _byPeer = [];
    private readonly Dictionary<SegmentKey, PendingBatch> _byKey = [];
    private readonly SortedSet<WaitingSegment> _byExpiry = new(ByExpiry);
    private readonly HashSet<SegmentKey> _committed = [];
    private readonly Queue<SegmentKey> _committedOrder = new();
    private OriginQueue? _unnamed;
    private long _copies;
    private long _selections;
    private long _proposals;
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

    /// <summary>Whether no batch is pending.</summary>
    public bool IsEmpty => _byKey.Count == 0;

    /// <summary>The oldest pending batch; null if there is none.</summary>
    internal SegmentKey? Oldest =>
        _queues.Select(queue => queue.ByArrival.FirstOrDefault()).OfType<WaitingSegment>().MinBy(first => first.Serial)?.Segment.Key;

    /// <summary>The arrival time of the batches that are added next.</summary>
    internal TimeSpan Now { get; set; }

    /// <summary>Called for each copy that is removed.</summary>
    internal Action<WaitingSegment>? Removed { get; set; }

    /// <summary>Decides last whether a peer's batch is added, so it sees no duplicates; null to add all.</summary>
    internal Func<ReplicaId, CommandSegment, bool>? AcceptsFromPeer { get; set; }

    /// <summary>Adds a batch to the local queue if <paramref name="own"/>, otherwise to one shared peer queue.</summary>
    public bool Add(CommandSegment segment, bool own) => Add(segment, own ? _own : _unnamed ??= NewPeerQueue(null));

    /// <summary>
    /// Adds a batch; false if its queue is full. Ignores duplicates and recently committed batches. <paramref name="forwardedBy"/> is null
    /// for local batches, which this replica must disseminate (<see cref="Overdue"/>).
    /// </summary>
    public bool Add(CommandSegment segment, ReplicaId? forwardedBy) => Add(segment, forwardedBy is { } peer ? QueueOf(peer) : _own);

    /// <summary>
    /// Selects each client's oldest batches in fair shares, without removing them. The first batch is selected even if it exceeds
    /// <paramref name="maxCommands"/> or <paramref name="maxBytes"/>.
    /// </summary>
    /// <remarks>
    /// <paramref name="taken"/> holds the batches to leave out, because they are in uncommitted ancestors of the block.
    /// <paramref name="turn"/> is the number of blocks that this replica has proposed. In every fourth block one origin picks first. The
    /// origins rotate in that role, so that an origin with large batches does not starve.
    /// </remarks>
    public ImmutableArray<CommandSegment> Pick(IReadOnlySet<SegmentKey> taken, int maxCommands, int maxBytes, long turn) =>
        Pick(taken, maxCommands, maxBytes, turn, admit: null);

    internal ImmutableArray<CommandSegment> Pick(
        IReadOnlySet<SegmentKey> taken, int maxCommands, int maxBytes, long proposals, Func<WaitingSegment, CommandSegment?>? admit)
    {
        if (proposals != _proposals)
        {
            if (HasPrecedence(_proposals))
                _first = (_began + 1) % _queues.Count;
            _proposals = proposals;
        }

        var selection = new BlockSelection(++_selections, taken, maxCommands, maxBytes) { Admit = admit };
        for (var i = 0; i < _queues.Count; i++)
            selection.Add(_queues[(_first + i) % _queues.Count]);
        var selected = selection.Select(HasPrecedence(proposals));
        if (selection.Began is { } began)
            _began = _queues.IndexOf(began);
        return selected;
    }

    /// <summary>Selects batches without advancing the rotation of the queues.</summary>
    public ImmutableArray<CommandSegment> Pick(IReadOnlySet<SegmentKey> taken, int maxCommands, int maxBytes) =>
        Pick(taken, maxCommands, maxBytes, _proposals);

    /// <summary>Selects each local client's oldest batches that fit, except <paramref name="taken"/>.</summary>
    public ImmutableArray<CommandSegment> PickOwn(IReadOnlySet<SegmentKey> taken, int maxCommands, int maxBytes)
    {
        var selection = new BlockSelection(++_selections, taken, maxCommands, maxBytes);
        selection.Add(_own);
        return selection.Select();
    }

    /// <summary>Whether a pending batch is local.</summary>
    public bool IsOwn(SegmentKey key) => FindOwn(key) is not null;

    internal WaitingSegment? FindOwn(SegmentKey key) => Find(key)?.CopyIn(_own);

    internal PendingBatch? Find(SegmentKey key) => _byKey.GetValueOrDefault(key);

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
        var own = _own.ByArrival.Select(waiting => waiting.Segment).ToImmutableArray();
        foreach (var key in _byKey.Keys.ToList())
            Remove(key);
        return own;
    }

    /// <summary>Removes the batches expired at this height, and returns the local ones.</summary>
    /// <remarks>
    /// Each copy expires separately, since a client can sign different commands with different expiries under one batch key.
    /// </remarks>
    internal ImmutableArray<CommandSegment> TakeExpired(Height height)
    {
        List<CommandSegment>? own = null;
        while (_byExpiry.Min is { } first && first.Segment.ValidUntil < height)
        {
            Remove(first);
            if (first.Queue == _own)
                (own ??= []).Add(first.Segment);
        }

        return own is null ? [] : [.. own];
    }

    /// <summary>
    /// Returns the oldest local batches that were already pending at the previous call, for a broadcast. It returns at most one block's
    /// worth, which starts the view timers of all peers without flooding them. Messages can be lost, so a batch is returned again, at most
    /// every second call.
    /// </summary>
    public ImmutableArray<CommandSegment> Overdue(int maxCommands, int maxBytes)
    {
        var overdue = ImmutableArray.CreateBuilder<CommandSegment>();
        var isFull = false;
        foreach (var waiting in _own.ByArrival)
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

    private static bool HasPrecedence(long proposals) => proposals % ProposalsToPrecedence == ProposalsToPrecedence - 1;

    private bool Add(CommandSegment segment, OriginQueue queue)
    {
        if (_committed.Contains(segment.Key))
            return true;
        var batch = Find(segment.Key);
        if (batch is not null)
            segment = Renew(batch, segment);
        if (batch?.CopyIn(queue) is not null)
            return true;
        if (!queue.HasCapacityFor(segment) || (queue == _own && !queue.IsWithinShare(segment)))
            return false;
        if (queue.Peer is { } peer && AcceptsFromPeer?.Invoke(peer, segment) == false)
            return false;

        if (batch is null)
        {
            batch = new PendingBatch(Now);
            _byKey.Add(segment.Key, batch);
            Commands += segment.Count;
        }

        var copy = new WaitingSegment(batch, queue, segment) { Serial = ++_copies };
        batch.Copies.Add(copy);
        queue.Add(copy);
        _byExpiry.Add(copy);
        Bytes += segment.Encoded.Length;
        return true;
    }

    /// <summary>Gives all copies of these commands the signature that expires last, and returns the batch with that signature.</summary>
    private CommandSegment Renew(PendingBatch batch, CommandSegment segment)
    {
        foreach (var copy in batch.Copies)
        {
            if (copy.Segment.ValidUntil == segment.ValidUntil || !copy.Segment.HasSameCommands(segment))
                continue;
            if (copy.Segment.ValidUntil > segment.ValidUntil)
                return copy.Segment;
            _byExpiry.Remove(copy);
            copy.Segment = segment;
            _byExpiry.Add(copy);
        }

        return segment;
    }

    private void Remove(SegmentKey key)
    {
        var copies = Find(key)?.Copies;
        while (copies is [.., var last])
            Remove(last);
    }

    private void Remove(WaitingSegment copy)
    {
        copy.Queue.Remove(copy);
        copy.Batch.Copies.Remove(copy);
        _byExpiry.Remove(copy);
        Bytes -= copy.Segment.Encoded.Length;
        if (copy.Batch.Copies.Count == 0)
        {
            _byKey.Remove(copy.Segment.Key);
            Commands -= copy.Segment.Count;
            copy.Batch.Forwarded.IsObsolete = true;
        }

        Removed?.Invoke(copy);
    }

    private OriginQueue QueueOf(ReplicaId peer)
    {
        if (!_byPeer.TryGetValue(peer, out var queue))
            _byPeer.Add(peer, queue = NewPeerQueue(peer));
        return queue;
    }

    private OriginQueue NewPeerQueue(ReplicaId? peer)
    {
        var queue = new OriginQueue(_bounds.PeerCommands, _bounds.PeerBytes) { Peer = peer };
        _queues.Add(queue);
        return queue;
    }
}
