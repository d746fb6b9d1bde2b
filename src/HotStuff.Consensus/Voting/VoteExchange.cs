namespace HotStuff.Consensus;

/// <summary>Sends this replica's votes to their collectors, and collects the votes that it receives.</summary>
internal sealed class VoteExchange(
    ProtocolSetup setup,
    SafetyRules safety,
    Pacemaker pacemaker,
    BlockTree tree,
    Leadership leadership,
    HeldSignatureTable held,
    Outbox outbox)
{
    private readonly ShareCollector<VoteStatement> _votes =
        new(setup.Committee.Quorum, Holdings.StepsPerSigner(setup.Committee), statement => statement.Step);

    // The block of each peer's last vote that did not come with a complaint.
    private readonly Dictionary<ReplicaId, BlockId> _lastReceived = [];

    /// <summary>Last view in which the vote also went to the proposer.</summary>
    public View SentToProposerIn { get; private set; }

    public int Count => _votes.Count;

    /// <summary>The most votes that one block has in a view.</summary>
    public int LargestIn(View view) => _votes.LargestIn(view);

    public void Prune(Step before) => _votes.Prune(before);

    public void Send(Vote vote, Block block)
    {
        if (setup.Rules.CommitsInOneRound)
        {
            foreach (var peer in setup.Peers)
                outbox.Add(new Effect.Send(peer, vote));
            outbox.Echo(vote);
            return;
        }

        var collector = CollectorOf(vote.Statement.Phase, block);
        Send(vote, collector);
        // The proposer needs no second copy of the vote if it is the collector, or if a deputy would replace a crashed collector.
        if (collector == block.Proposer || setup.Leaders.AllowsTakeover)
            return;
        if (leadership.IsDisconnected(collector))
            SendToProposer();
        else
            outbox.StartTimer(TimerKind.Certificate, pacemaker.CertificateTimeout);
    }

    /// <summary>
    /// Lets the proposer form the QC if the next leader is silent (MonadBFT, arXiv 2502.20692). A crashed leader then costs only its own
    /// view.
    /// </summary>
    public void SendToProposer()
    {
        if (safety.Record.LastVote is { } vote
            && vote.Statement.View == pacemaker.View
            && tree.Find(vote.Statement.Block) is { } block)
        {
            SentToProposerIn = pacemaker.View;
            Send(vote, block.Proposer);
        }
    }

    /// <summary>Resends votes, in case their first collector withholds the QC.</summary>
    public void Resend(IEnumerable<Vote> votes, ReplicaId collector)
    {
        foreach (var vote in votes)
            Send(vote, collector);
    }

    /// <summary>Whether n-2f replicas other than the proposer have voted in a block's view, so that f more would make a quorum.</summary>
    public bool IsSupported(Block block)
    {
        var step = new Step(block.View, setup.Rules.Phases[^1]);
        var voters = setup.Committee.Validators.Count(id => id != block.Proposer && _votes.Find(id, step) is not null);
        return voters >= setup.Committee.Quorum - setup.Committee.MaxFaulty;
    }

    /// <summary>Whether this replica has voted for a supported block, and as the next leader lacks a quorum for it.</summary>
    public bool AwaitsQuorumFor(Block block) =>
        _votes.Count > 0 && safety.Record.LastVote is { Statement: var own } && own.Block == block.Id
        && _votes.CountOf(own) < setup.Committee.Quorum && setup.Leaders.LeaderAfter(block) == setup.Self && IsSupported(block);

    /// <summary>Calls for a peer's vote by sending it this replica's last one.</summary>
    public void Call(ReplicaId peer) => Send(safety.Record.LastVote!, peer);

    /// <summary>Whether a peer has sent its vote for a block. A collector does that only to call for votes.</summary>
    public bool HasVoteOf(ReplicaId peer, Block block) => _lastReceived.GetValueOrDefault(peer) == block.Id;

    public void OnVote(Vote vote)
    {
        _lastReceived[vote.From] = vote.Statement.Block;
        held.Note(vote);
        var statement = vote.Statement;
        if (!setup.Rules.Phases.Contains(statement.Phase))
            outbox.Refuse(Refusal.Malformed, vote.From, statement.View);
        else if (Collect(vote) == Collected.Duplicate)
            outbox.Refuse(Refusal.Duplicate, vote.From, statement.View);
    }

    public Collected Collect(Vote vote)
    {
        var statement = vote.Statement;
        if (statement.Step <= safety.HighQc.Step)
            return Collected.TooOld;

        var collected = _votes.Add(statement, vote.Share);
        if (collected == Collected.Quorum)
            outbox.Add(new Effect.CombineVotes(statement, _votes.SharesOf(statement)));
        else if (collected == Collected.Equivocation)
            ReportDoubleVote(vote);
        return collected;
    }

    public void OnRefused(ReplicaEvent.VotesRefused refused)
    {
        foreach (var signer in refused.Signers)
            outbox.Refuse(Refusal.BadSignature, signer, refused.Statement.View);
        if (_votes.Refuse(refused.Statement, refused.Signers) == Collected.Quorum)
            outbox.Add(new Effect.CombineVotes(refused.Statement, _votes.SharesOf(refused.Statement)));
    }

    /// <summary>
    /// Broadcasts a QC that this replica has formed, unless its next proposal will carry it. That leaves the QCs of earlier phases (paper,
    /// algorithm 2, lines 18 and 25), and QCs collected in place of a silent leader.
    /// </summary>
    public void Announce(QuorumCertificate certificate)
    {
        // In the one-round protocol every replica forms the QC itself.
        if (setup.Rules.CommitsInOneRound)
            return;
        if (!setup.Rules.EndsView(certificate) || leadership.LeaderAfter(certificate) != setup.Self)
            outbox.Add(new Effect.Broadcast(new NextView(setup.Self, certificate, null)));
    }

    private void Send(Vote vote, ReplicaId collector)
    {
        if (collector == setup.Self)
            outbox.Echo(vote);
        else
            outbox.Add(new Effect.Send(collector, vote));
    }

    // The proposer collects the votes of all phases but the last. Those go to the next leader, which needs their QC to propose.
    private ReplicaId CollectorOf(Phase phase, Block block) =>
        setup.Rules.PhaseAfter(phase) is null ? setup.Leaders.LeaderAfter(block) : block.Proposer;

    private void ReportDoubleVote(Vote second)
    {
        outbox.Refuse(Refusal.Equivocation, second.From, second.Statement.View);
        if (_votes.Find(second.From, second.Statement.Step) is { } first)
            outbox.Add(new Effect.Report(new DoubleVote(new Vote(first.Statement, first.Share), second)));
    }
}
