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

    private static readonly Comparer<WaitingBatch> ByExpiry = Comparer<WaitingBatch>.Create((one, other) =>
        (one.Batch.ValidUntil.Number, one.Serial).CompareTo((other.Batch.ValidUntil.Number, other.Serial)));

    private readonly MempoolBounds _bounds;
    private readonly OriginQueue _own;
    private readonly List<OriginQueue> _queues = [];
    private readonly Dictionary<ReplicaId, OriginQueue> _byPeer = [];
    private readonly Dictionary<BatchKey, PendingBatch> _byKey = [];
    private readonly SortedSet<WaitingBatch> _byExpiry = new(ByExpiry);
    private readonly HashSet<BatchKey> _committed = [];
    private readonly Queue<BatchKey> _committedOrder = new();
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
    internal BatchKey? Oldest =>
        _queues.Select(queue => queue.ByArrival.FirstOrDefault()).OfType<WaitingBatch>().MinBy(first => first.Serial)?.Batch.Key;

    /// <summary>The arrival time of the batches that are added next.</summary>
    internal TimeSpan Now { get; set; }

    /// <summary>Called for each copy that is removed.</summary>
    internal Action<WaitingBatch>? Removed { get; set; }

    /// <summary>Decides last whether a peer's batch is added, so it sees no duplicates; null to add all.</summary>
    internal Func<ReplicaId, CommandBatch, bool>? AcceptsFromPeer { get; set; }

    /// <summary>Adds a batch to the local queue if <paramref name="own"/>, otherwise to one shared peer queue.</summary>
    public bool Add(CommandBatch batch, bool own) => Add(batch, own ? _own : _unnamed ??= NewPeerQueue(null));

    /// <summary>
    /// Adds a batch; false if its queue is full. Ignores duplicates and recently committed batches. <paramref name="forwardedBy"/> is null
    /// for local batches, which this replica must disseminate (<see cref="Overdue"/>).
    /// </summary>
    public bool Add(CommandBatch batch, ReplicaId? forwardedBy) => Add(batch, forwardedBy is { } peer ? QueueOf(peer) : _own);

    /// <summary>
    /// Selects each client's oldest batches in fair shares, without removing them. The first batch is selected even if it exceeds
    /// <paramref name="maxCommands"/> or <paramref name="maxBytes"/>.
    /// </summary>
    /// <remarks>
    /// <paramref name="taken"/> holds the batches to leave out, because they are in uncommitted ancestors of the block.
    /// <paramref name="turn"/> is the number of blocks that this replica has proposed. In every fourth block one origin picks first. The
    /// origins rotate in that role, so that an origin with large batches does not starve.
    /// </remarks>
    public ImmutableArray<CommandBatch> Pick(IReadOnlySet<BatchKey> taken, int maxCommands, int maxBytes, long turn) =>
        Pick(taken, maxCommands, maxBytes, turn, admit: null);

    internal ImmutableArray<CommandBatch> Pick(
        IReadOnlySet<BatchKey> taken, int maxCommands, int maxBytes, long proposals, Func<WaitingBatch, CommandBatch?>? admit)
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
    public ImmutableArray<CommandBatch> Pick(IReadOnlySet<BatchKey> taken, int maxCommands, int maxBytes) =>
        Pick(taken, maxCommands, maxBytes, _proposals);

    /// <summary>Selects each local client's oldest batches that fit, except <paramref name="taken"/>.</summary>
    public ImmutableArray<CommandBatch> PickOwn(IReadOnlySet<BatchKey> taken, int maxCommands, int maxBytes)
    {
        var selection = new BlockSelection(++_selections, taken, maxCommands, maxBytes);
        selection.Add(_own);
        return selection.Select();
    }

    /// <summary>Whether a pending batch is local.</summary>
    public bool IsOwn(BatchKey key) => FindOwn(key) is not null;

    internal WaitingBatch? FindOwn(BatchKey key) => Find(key)?.CopyIn(_own);

    internal PendingBatch? Find(BatchKey key) => _byKey.GetValueOrDefault(key);

    /// <summary>Removes a committed block's commands.</summary>
    public void Remove(Block committed)
    {
        foreach (var batch in committed.Batches)
        {
            Remove(batch.Key);
            if (_committed.Add(batch.Key))
                _committedOrder.Enqueue(batch.Key);
            if (_committedOrder.Count > RememberedCommits)
                _committed.Remove(_committedOrder.Dequeue());
        }
    }

    /// <summary>Whether a batch is among the last committed ones.</summary>
    internal bool WasCommitted(BatchKey key) => _committed.Contains(key);

    /// <summary>Empties the mempool and returns the local batches.</summary>
    internal ImmutableArray<CommandBatch> Clear()
    {
        var own = _own.ByArrival.Select(waiting => waiting.Batch).ToImmutableArray();
        foreach (var key in _byKey.Keys.ToList())
            Remove(key);
        return own;
    }

    /// <summary>Removes the batches expired at this height, and returns the local ones.</summary>
    /// <remarks>
    /// Each copy expires separately, since a client can sign different commands with different expiries under one batch key.
    /// </remarks>
    internal ImmutableArray<CommandBatch> TakeExpired(Height height)
    {
        List<CommandBatch>? own = null;
        while (_byExpiry.Min is { } first && first.Batch.ValidUntil < height)
        {
            Remove(first);
            if (first.Queue == _own)
                (own ??= []).Add(first.Batch);
        }

        return own is null ? [] : [.. own];
    }

    /// <summary>
    /// Returns the oldest local batches that were already pending at the previous call, for a broadcast. It returns at most one block's
    /// worth, which starts the view timers of all peers without flooding them. Messages can be lost, so a batch is returned again, at most
    /// every second call.
    /// </summary>
    public ImmutableArray<CommandBatch> Overdue(int maxCommands, int maxBytes)
    {
        var overdue = ImmutableArray.CreateBuilder<CommandBatch>();
        var isFull = false;
        foreach (var waiting in _own.ByArrival)
        {
            var batch = waiting.Batch;
            if (!waiting.WaitedBefore || isFull)
            {
                waiting.WaitedBefore = true;
                continue;
            }

            maxCommands -= batch.Count;
            maxBytes -= batch.Encoded.Length;
            isFull = overdue.Count > 0 && (maxCommands < 0 || maxBytes < 0);
            if (isFull)
                continue;
            overdue.Add(batch);
            waiting.WaitedBefore = false;
        }

        return overdue.ToImmutable();
    }

    private static bool HasPrecedence(long proposals) => proposals % ProposalsToPrecedence == ProposalsToPrecedence - 1;

    private bool Add(CommandBatch batch, OriginQueue queue)
    {
        if (_committed.Contains(batch.Key))
            return true;
        var pending = Find(batch.Key);
        if (pending is not null)
            batch = Renew(pending, batch);
        if (pending?.CopyIn(queue) is not null)
            return true;
        if (!queue.HasCapacityFor(batch) || (queue == _own && !queue.IsWithinShare(batch)))
            return false;
        if (queue.Peer is { } peer && AcceptsFromPeer?.Invoke(peer, batch) == false)
            return false;

        if (pending is null)
        {
            pending = new PendingBatch(Now);
            _byKey.Add(batch.Key, pending);
            Commands += batch.Count;
        }

        var copy = new WaitingBatch(pending, queue, batch) { Serial = ++_copies };
        pending.Copies.Add(copy);
        queue.Add(copy);
        _byExpiry.Add(copy);
        Bytes += batch.Encoded.Length;
        return true;
    }

    /// <summary>Gives all copies of these commands the signature that expires last, and returns the batch with that signature.</summary>
    private CommandBatch Renew(PendingBatch pending, CommandBatch batch)
    {
        foreach (var copy in pending.Copies)
        {
            if (copy.Batch.ValidUntil == batch.ValidUntil || !copy.Batch.HasSameCommands(batch))
                continue;
            if (copy.Batch.ValidUntil > batch.ValidUntil)
                return copy.Batch;
            _byExpiry.Remove(copy);
            copy.Batch = batch;
            _byExpiry.Add(copy);
        }

        return batch;
    }

    private void Remove(BatchKey key)
    {
        var copies = Find(key)?.Copies;
        while (copies is [.., var last])
            Remove(last);
    }

    private void Remove(WaitingBatch copy)
    {
        copy.Queue.Remove(copy);
        copy.Pending.Copies.Remove(copy);
        _byExpiry.Remove(copy);
        Bytes -= copy.Batch.Encoded.Length;
        if (copy.Pending.Copies.Count == 0)
        {
            _byKey.Remove(copy.Batch.Key);
            Commands -= copy.Batch.Count;
            copy.Pending.Forwarded.IsObsolete = true;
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
