namespace HotStuff.Consensus;

/// <summary>
/// Lets gateways send their clients' batches to all replicas, so that proposals need only refer to them (docs/internals/dissemination.md).
/// This only shortens messages: a replica still votes only for a complete, verified block. There is one instance for each epoch in which
/// the replica is a validator.
/// </summary>
internal sealed class Disseminator
{
    // Dissemination stops after this number of small blocks in a row.
    private const int QuietBlocks = 8;

    // This number of empty blocks in a row shows that a lane is slow or has lost a batch.
    private const int QuickEmptyBlocks = 16;

    private const int KeptTimeouts = 64;

    // In batches. It limits the work for one acknowledgement.
    private const int LongestTimedRun = 64;

    private readonly LaneContext _context;
    private readonly Committee _committee;
    private readonly Mempool _mempool;
    private readonly Lanes _lanes;
    private readonly LaneSender _sender;
    private readonly ProposalAssembler _assembler;
    private int _smallBlocks = QuietBlocks;
    private long _emptyBlocks;
    private TimeSpan _committedAt;

    /// <param name="context">Time, links and output.</param>
    /// <param name="options">The limits of the chain and the mempool.</param>
    /// <param name="mempool">The replica's mempool.</param>
    /// <param name="firstNumber">The first lane number, above all numbers of this replica's earlier runs.</param>
    public Disseminator(LaneContext context, ReplicaOptions options, Mempool mempool, long firstNumber)
    {
        _context = context;
        _committee = context.Committee;
        _mempool = mempool;
        _lanes = new Lanes(_committee.Size, MempoolBounds.Of(options, _committee).PeerBytes);
        _sender = new LaneSender(context, _lanes, firstNumber);
        _assembler = new ProposalAssembler(context, _lanes, options.Limits);
        Watermarks = new Watermarks(context, _lanes);
        Compactor = new ProposalCompactor(context, _lanes, Watermarks);
        Router = new BatchRouter(context, _lanes, _sender, Watermarks, mempool);
        mempool.Removed = _sender.Forget;
    }

    public Watermarks Watermarks { get; }

    public ProposalCompactor Compactor { get; }

    public BatchRouter Router { get; }

    public TimeSpan Now => _context.Now;

    /// <summary>Whether recent blocks were large, so that even small batches are disseminated.</summary>
    public bool IsSpreading => _smallBlocks < QuietBlocks;

    /// <summary>Whether a leader should pause before it proposes another empty block to collect new watermarks.</summary>
    public bool IsSpinning => _emptyBlocks >= QuickEmptyBlocks;

    /// <summary>
    /// Takes over the lanes of all replicas that remain validators. Resending their batches would saturate the links for seconds.
    /// </summary>
    public void TakeOver(Disseminator earlier)
    {
        _sender.TakeOver(earlier._sender);
        _smallBlocks = earlier._smallBlocks;
        foreach (var validator in _committee.Validators.Where(earlier._committee.Contains))
        {
            var before = earlier._lanes.All[earlier._committee.PositionOf(validator)];
            var lane = _lanes.All[_committee.PositionOf(validator)];
            foreach (var entry in before.Entries.Values)
                _lanes.Add(lane, entry.Number, entry.Batch, entry.Arrived);
            lane.Last = before.Last;
            lane.Committed = before.Committed;
        }
    }

    /// <summary>The batches of the peers' lanes, for the mempool of a new epoch.</summary>
    public IEnumerable<ReplicaEvent.CommandsArrived> OfPeers() =>
        from validator in _committee.Validators
        let entries = _lanes.All[_committee.PositionOf(validator)].Entries.Values
        where validator != _context.Self && entries.Count > 0
        select new ReplicaEvent.CommandsArrived([.. entries.Select(entry => entry.Batch)], IsForwarded: true) { ForwardedBy = validator };

    /// <summary>Adds a local client's new batch to this replica's lane, while blocks or the local backlog are large.</summary>
    public void Offer(WaitingBatch waiting, bool isRetry)
    {
        var entries = _lanes.Find(waiting.Batch).ToList();
        // The batch is already in the lane, which was carried over from the previous epoch.
        if (entries.Exists(entry => entry.Lane == _sender.Lane))
            return;
        var usesLane = IsSpreading || _context.IsLarge(_mempool.OwnBytes);
        if (entries.Count > 0 || (usesLane && isRetry))
            _sender.Hold(waiting);
        else if (usesLane)
            _sender.Enqueue(waiting);
    }

    /// <summary>Handles a peer's message. Its batches must already be verified.</summary>
    public void Receive(ReplicaId from, DisseminationMessage message)
    {
        if (_committee.PositionOf(from) is not (>= 0 and var position) || from == _context.Self)
            return;
        switch (message)
        {
            // No proposal could refer to a higher number.
            case LaneBatch { Number: > 0 and <= Lane.MaxNumber } batch:
                var entry = _lanes.Add(_lanes.All[position], batch.Number, batch.Batch, Now);
                // The batch may have arrived in a block and been committed already. Drop it then, or the next epoch would treat it as
                // pending, although no peer has it.
                if (_mempool.WasCommitted(batch.Batch.Key))
                    _lanes.Remove(entry);
                _mempool.Find(batch.Batch.Key)?.Disseminated ??= Now;
                Watermarks.Renew();
                Watermarks.Acknowledge(from, entry);
                break;
            case LaneWatermarks marks:
                Watermarks.Receive(position, marks);
                TimeOwnLane(marks.Numbers.ElementAtOrDefault(_sender.Lane.Position));
                break;
            case CompactProposal proposal:
                _assembler.Receive(from, proposal);
                break;
            case PartsRequest request:
                Compactor.Serve(from, request);
                break;
            case Parts parts:
                _assembler.Receive(from, parts);
                break;
        }

        _assembler.Continue();
    }

    public void OnTimer() => _assembler.OnTimer();

    public void OnLinksChanged() => _sender.UpdateReaders();

    /// <summary>Called before each step of the replica.</summary>
    public void ReadSendQueues() => _sender.ReadSendQueues();

    /// <summary>Sends local batches that are due. Called after each step of the replica.</summary>
    public void Send() => _sender.Send();

    /// <summary>Whether a fetch should wait, because the batches of a wanted block are in flight.</summary>
    public bool HoldsFetch(Func<BlockId, bool> isWanted) =>
        Now - _committedAt < BatchRouter.StallTimeouts * _context.Timeout && _assembler.IsReceiving(isWanted);

    /// <summary>Whether these batches are large enough to delay votes, and so should be queued behind votes like lane traffic.</summary>
    public bool IsBulk(ReplicaId peer, IEnumerable<CommandBatch> batches) =>
        _context.IsLarge(batches.Sum(batch => (long)batch.Encoded.Length)) && _context.Reads(peer);

    public void OnCommitted(Block block)
    {
        var payload = block.Batches.Sum(batch => (long)batch.Encoded.Length);
        // Each byte was sent n-1 times, by n links at best.
        _context.Speed.Add(payload * (_committee.Size - 1.0) / _committee.Size, Now);
        _smallBlocks = _context.IsLarge(payload) ? 0 : Math.Min(_smallBlocks + 1, QuietBlocks);
        _emptyBlocks = block.IsEmpty ? _emptyBlocks + 1 : 0;
        _committedAt = Now;
        Settle(block);
        if (!_lanes.IsEmpty)
            _lanes.DropBefore(Now - (KeptTimeouts * _context.Timeout));
    }

    /// <summary>Drops the batches of a committed block. A lagging replica commits nothing, so it calls this for certified blocks.</summary>
    public void Settle(Block block)
    {
        _assembler.Refund(block.Proposer);
        if (!_lanes.IsEmpty)
            _lanes.Commit(block, Now);
    }

    /// <summary>
    /// Clears this replica's lane after a fetched snapshot was installed. The snapshot may include the lane's batches, and the mempool has
    /// dropped them.
    /// </summary>
    public void OnSnapshot() => _lanes.Clear(_sender.Lane);

    /// <summary>Drops expired batches, which would fill a lane. Local batches that have since been re-signed are sent again.</summary>
    public void Expire(Height height)
    {
        while (_lanes.TakeExpired(height) is { } expired)
        {
            if (expired.Lane == _sender.Lane && _mempool.FindOwn(expired.Batch.Key) is { Delivery: Delivery.ByOrigin } renewed)
                _sender.Enqueue(renewed);
        }
    }

    /// <summary>Times each run of batches that ends with the last one that both a quorum and the latest acknowledgement have.</summary>
    private void TimeOwnLane(long acknowledged)
    {
        var lane = _sender.Lane;
        if (lane.Bytes < ProvenSpeed.TimedBytes)
            return;
        var marks = Watermarks.Acknowledged(lane);
        var last = Math.Min(acknowledged, marks[_committee.Quorum - 1]);
        // The marks include that of this replica, and faulty peers can acknowledge what they have not received.
        var (copies, bytes) = (marks.Count(mark => mark >= last) - _committee.OneHonest, 0.0);
        for (var number = last; number > last - LongestTimedRun && lane.Entries.TryGetValue(number, out var first); number--)
        {
            bytes += first.Batch.Encoded.Length;
            if (bytes >= ProvenSpeed.TimedBytes)
                _context.Speed.AddTimed(bytes * copies, first.Arrived, Now);
        }
    }
}
