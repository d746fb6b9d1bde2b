namespace HotStuff.Consensus;

/// <summary>
/// Gets a proposal to the replicas that its leader has left out, so that they do not look slow in their own turns
/// (docs/internals/protocol.md, "Slow leaders").
/// </summary>
/// <remarks>
/// A replica that sees a vote for an unknown block, or a child of one, asks the sender for that block. A collector whose quorum is overdue
/// calls for the missing votes by sending its own, which makes the recipients ask in turn.
/// </remarks>
internal sealed class ProposalRelay(
    ProtocolSetup setup,
    Pacemaker pacemaker,
    BlockTree tree,
    Leadership leadership,
    LeaderDebts debts,
    MissingBlocks missing,
    VoteExchange votes,
    CommandPool pool,
    Outbox outbox)
{
    // A replica that is more views behind fetches certified blocks instead.
    private const int KeptViews = 6;

    private static readonly TimeSpan MinTimer = TimeSpan.FromMilliseconds(1);

    // The latest received proposals, with the peers that got a copy.
    private readonly List<(Proposal Proposal, HashSet<ReplicaId> Served)> _kept = [];

    // At most KeptViews per peer, so that a faulty peer displaces only its own.
    private readonly List<Request> _requests = [];

    private BlockId _lastRequested;

    // When to call for votes in this view; null once that is done.
    private (View View, TimeSpan? Due) _call;
    private TimeSpan _timerEnds = TimeSpan.MaxValue;

    // Messages overtake each other, so wait for half a view.
    private TimeSpan? Deadline => setup.IsValidator && debts.Pace is { } pace ? debts.Now + (pace / 2) : null;

    public void OnProposal(Proposal proposal)
    {
        var block = proposal.Block;
        if (!setup.Leaders.AllowsTakeover || (tree.Find(block.Id) is null && !missing.Holds(block.Id)))
            return;
        Want(block.Proposer, block.Parent, block.Justify.View);
        _kept.RemoveAll(kept => IsOld(kept.Proposal));
        if (!IsOld(proposal) && !_kept.Exists(kept => kept.Proposal.Block.View == block.View && kept.Proposal.From == proposal.From))
            _kept.Add((proposal, []));

        bool IsOld(Proposal one) => one.Block.View.Plus(KeptViews) < pacemaker.View;
    }

    public void OnVote(Vote vote) => Want(vote.From, vote.Statement.Block, vote.Statement.View);

    /// <summary>Sends a validator each proposal at most once.</summary>
    public void Serve(ReplicaId peer, BlockId block)
    {
        // No large blocks, or a faulty peer could fill this replica's uplink by asking for all of them.
        if (setup.Committee.Contains(peer) && _kept.Find(kept => kept.Proposal.Block.Id == block) is ({ } proposal, var served)
            && pool.Lanes?.IsBulk(peer, proposal.Block.Batches) != true && served.Add(peer))
        {
            outbox.Add(new Effect.Send(peer, new ForwardedProposal(setup.Self, proposal)));
        }
    }

    public void NoteTimerExpired() => _timerEnds = TimeSpan.MaxValue;

    /// <summary>Sends the requests and the call that are due, and starts the timer for the next one.</summary>
    public void Update()
    {
        var next = CallIfDue() ?? TimeSpan.MaxValue;
        if (_requests.Count > 0)
            _requests.RemoveAll(request => !Lacks(request.Block, request.View));
        foreach (var request in _requests)
        {
            if (request.Due <= debts.Now)
                Send(request);
            else if (request.Due < next)
                next = request.Due.Value;
        }

        if (next >= _timerEnds)
            return;
        _timerEnds = next;
        outbox.StartTimer(TimerKind.Relay, next - debts.Now > MinTimer ? next - debts.Now : MinTimer);
    }

    private bool Lacks(BlockId block, View view) => view > tree.Root.View && tree.Find(block) is null && !missing.Holds(block);

    // Of f+1 peers, one is honest.
    private void Want(ReplicaId peer, BlockId named, View namedView)
    {
        var (block, view) = missing.FirstGapBelow(named, namedView);
        if (!Lacks(block, view) || namedView > debts.LastView.Plus(KeptViews) || peer == setup.Self || Deadline is not { } due)
            return;
        var others = _requests.FindAll(request => request.Block == block);
        if (others.Count >= setup.Committee.OneHonest || others.Exists(request => request.Peer == peer))
            return;
        if (_requests.FindAll(request => request.Peer == peer) is { Count: KeptViews } own)
            _requests.Remove(own[0]);
        _requests.Add(new Request(peer, block, view) { Due = due });
    }

    private void Send(Request request)
    {
        request.Due = null;
        // While lanes fill the links, a copy would only delay the batches that are in flight.
        if (pool.Lanes is { IsSpreading: true } lanes && lanes.HoldsFetch(block => block == request.Block))
            return;
        _lastRequested = request.Block;
        outbox.Add(new Effect.Disseminate(request.Peer, new PartsRequest(request.Block, [])));
    }

    private TimeSpan? CallIfDue()
    {
        if (leadership.CurrentBlock is not { } block || pacemaker.Complaining || !votes.AwaitsQuorumFor(block))
            return null;
        if (_call.View != block.View)
            _call = (block.View, Deadline);
        if (_call.Due is not { } due || due > debts.Now)
            return _call.Due;
        _call.Due = null;
        foreach (var peer in setup.Peers.Where(peer => peer != block.Proposer && !votes.HasVoteOf(peer, block)))
        {
            // The leader has left this replica out, so the peer probably lacks the block too.
            if (_lastRequested == block.Id)
                Serve(peer, block.Id);
            votes.Call(peer);
        }

        return null;
    }

    private sealed record Request(ReplicaId Peer, BlockId Block, View View)
    {
        /// <summary>Null once the request is sent.</summary>
        public TimeSpan? Due { get; set; }
    }
}
