namespace HotStuff.Consensus;

/// <content>Votes (paper, algorithm 3, lines 13-15, and algorithm 2, lines 8-30).</content>
public sealed partial class Replica
{
    // The certificate timer lasts the view timeout divided by this number, which is still longer than a healthy view.
    private const int CertificatesInTimeout = 10;

    private void VoteFor(Block block)
    {
        // Store the block without voting if this replica is no validator, or if the block already has a QC. VoteForCertified casts the
        // votes of later phases.
        if (!IsValidator || _safety.HighQc.Block == block.Id)
        {
            _outbox.Add(new Effect.Keep(block));
            return;
        }

        var before = _safety.Record;
        Vote? vote = null;
        var reason = _clock.IsFromTheFuture(block) ? Refusal.FromTheFuture
            : _clock.IsFromThePast(block) ? Refusal.FromThePast
            : _recovery.IsRunning ? Refusal.Remembering : SignVote(block, out vote);
        if (reason is { } refusal)
        {
            Refuse(refusal, block.Proposer, block.View);
            _outbox.Add(new Effect.Keep(block));
            return;
        }

        if (_safety.Record != before)
        {
            ReserveTurnAfter(block);
            _outbox.Persist(block);
        }

        SendVote(vote!, block);
    }

    private Refusal? SignVote(Block block, out Vote? vote)
    {
        vote = null;
        // In the one-round protocol, a status must show the voted block with its proposer's signature, so the replica votes only if it has
        // that signature.
        var proposal = _latestProposals.GetValueOrDefault(block.Proposer);
        if (_rules.CommitsInOneRound && proposal?.Block.Id != block.Id)
            return Refusal.OldView;
        if (_salvage.ForksTooLow(block))
            return Refusal.ConflictsWithLock;
        if (!block.IsEmpty && !SalvageRules.Allows(block.View, block.Segments[0]))
            return Refusal.EpochClosed;
        if (_safety.SignVote(block, _tree, out vote) is { } refusal)
            return refusal;
        if (_rules.CommitsInOneRound)
            _safety.NoteVoted(proposal!);
        _clock.NoteVoted(block);
        return null;
    }

    /// <summary>Votes in the phase after the highest QC's (paper, algorithm 2, lines 19-21 and 26-28).</summary>
    private void VoteForCertified()
    {
        var certified = _safety.HighQc;
        if (_recovery.IsRunning || !IsValidator || certified.View != _pacemaker.View || _tree.Find(certified.Block) is not { } block)
            return;
        var written = _safety.Record.LastVote?.Statement.Block == block.Id;
        if (_safety.SignNextVote(certified) is not { } vote)
            return;
        ReserveTurnAfter(block);
        _outbox.Persist(written ? null : block);
        SendVote(vote, block);
    }

    /// <summary>
    /// If this replica leads the next view, reserves that view in the safety record. The reservation is written together with the vote, so
    /// the proposal need not wait for the disk.
    /// </summary>
    private void ReserveTurnAfter(Block voted)
    {
        if (_leaders.LeaderAfter(voted) == _self)
            _safety.Reserve(voted.View.Next);
    }

    private void SendVote(Vote vote, Block block)
    {
        if (_rules.CommitsInOneRound)
        {
            foreach (var peer in _committee.Members.Where(peer => peer != _self))
                _outbox.Add(new Effect.Send(peer, vote));
            _outbox.Echo(vote);
            return;
        }

        var collector = CollectorOf(vote.Statement.Phase, block);
        SendVote(vote, collector);
        // The proposer needs no second copy of the vote if it is the collector, or if a deputy would replace a crashed collector.
        if (collector == block.Proposer || _leaders.AllowsTakeover)
            return;
        if (_disconnected.Contains(collector))
            SendVoteToProposer();
        else
            _outbox.StartTimer(TimerKind.Certificate, _pacemaker.Timeout / CertificatesInTimeout);
    }

    /// <summary>
    /// Lets the proposer form the QC if the next leader is silent (MonadBFT, arXiv 2502.20692). A crashed leader then costs only its own
    /// view.
    /// </summary>
    private void SendVoteToProposer()
    {
        if (_safety.Record.LastVote is { } vote
            && vote.Statement.View == _pacemaker.View
            && _tree.Find(vote.Statement.Block) is { } block)
        {
            _votedToProposerView = _pacemaker.View;
            SendVote(vote, block.Proposer);
        }
    }

    private void SendVote(Vote vote, ReplicaId collector)
    {
        if (collector == _self)
            _outbox.Echo(vote);
        else
            _outbox.Add(new Effect.Send(collector, vote));
    }

    /// <summary>
    /// Counts this replica's own vote, complaint or status towards a quorum, now that the safety record that covers it is durable.
    /// </summary>
    private void OnEcho(ConsensusMessage message)
    {
        _outbox.NoteEchoed();
        switch (message)
        {
            case Vote vote:
                Collect(vote);
                break;
            case Complaint complaint:
                Collect(complaint);
                break;
            case ViewStatus status:
                _oneRound.Collect(status);
                break;
        }
    }

    // The proposer collects the votes of all phases but the last. Those go to the next leader, which needs their QC to propose.
    private ReplicaId CollectorOf(Phase phase, Block block) =>
        _rules.PhaseAfter(phase) is null ? _leaders.LeaderAfter(block) : block.Proposer;

    private void OnVote(Vote vote)
    {
        _recovery.Held.Note(vote);
        var statement = vote.Statement;
        if (!_rules.Phases.Contains(statement.Phase))
            Refuse(Refusal.Malformed, vote.From, statement.View);
        else if (Collect(vote) == Collected.Duplicate)
            Refuse(Refusal.Duplicate, vote.From, statement.View);
    }

    /// <summary>Resends votes, in case their first collector withholds the QC.</summary>
    private void ResendVotes(IEnumerable<Vote> votes, ReplicaId collector)
    {
        foreach (var vote in votes)
            SendVote(vote, collector);
    }

    private Collected Collect(Vote vote)
    {
        var statement = vote.Statement;
        if (statement.Step <= _safety.HighQc.Step)
            return Collected.TooOld;

        var collected = _votes.Add(statement, vote.Share);
        if (collected == Collected.Quorum)
            _outbox.Add(new Effect.CombineVotes(statement, _votes.SharesOf(statement)));
        else if (collected == Collected.Equivocation)
            ReportDoubleVote(vote);
        return collected;
    }

    private void ReportDoubleVote(Vote second)
    {
        Refuse(Refusal.Equivocation, second.From, second.Statement.View);
        if (_votes.Find(second.From, second.Statement.Step) is { } first)
            _outbox.Add(new Effect.Report(new DoubleVote(new Vote(first.Statement, first.Share), second)));
    }

    private void OnVotesRefused(ReplicaEvent.VotesRefused refused)
    {
        foreach (var signer in refused.Signers)
            Refuse(Refusal.BadSignature, signer, refused.Statement.View);
        if (_votes.Refuse(refused.Statement, refused.Signers) == Collected.Quorum)
            _outbox.Add(new Effect.CombineVotes(refused.Statement, _votes.SharesOf(refused.Statement)));
    }
}
