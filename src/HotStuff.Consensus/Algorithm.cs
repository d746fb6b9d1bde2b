namespace HotStuff.Consensus;

/// <summary>
/// HotStuff's steps: propose, vote, lock, commit and change the view (docs/internals/protocol.md, "From the paper to the code").
/// </summary>
/// <remarks>
/// The paper's variables are in <see cref="SafetyRules"/> (lock, highest QC, last vote), <see cref="Pacemaker"/> (view) and
/// <see cref="BlockTree"/>. The other objects hold what the paper leaves out, and none of them calls back into this class.
/// </remarks>
internal sealed class Algorithm(
    IProtocolRules rules,
    SafetyRules safety,
    Pacemaker pacemaker,
    BlockTree tree,
    Proposer proposer,
    BlockAdmission admission,
    Voter voter,
    VoteExchange votes,
    Committer committer,
    ViewChange viewChange,
    MissingBlocks missing,
    CommandPool pool,
    Outbox outbox)
{
    /// <summary>As leader, extends the highest certified block, unless nothing needs ordering or committing (paper: onBeat).</summary>
    public void Propose()
    {
        if (proposer.ChooseParent() is not var (parent, justify) || !proposer.Leads)
            return;
        if (proposer.ChooseCommands(parent, justify) is not { } commands)
            return;
        var block = proposer.CreateBlock(parent, justify, commands);
        var isReserved = proposer.HasReservedViewOf(block);
        if (proposer.Sign(block, parent) is not { } proposal)
            return;

        // A signature leaves only after a write that covers it. For a reserved view, that was the write of the previous vote.
        if (isReserved)
            outbox.Add(new Effect.Broadcast(proposal));
        var vote = voter.SignOwn(block);
        outbox.Persist(block);
        if (!isReserved)
            outbox.Add(new Effect.Broadcast(proposal));
        if (vote is not null)
            votes.Send(vote, block);
    }

    /// <summary>As replica, learns from the leader's certificates, and votes for its block (paper: onReceiveProposal).</summary>
    public void OnProposal(Proposal proposal)
    {
        var block = proposal.Block;
        if (!admission.CheckLeader(proposal))
            return;
        Observe(proposal.EntryCertificate);
        if (block.CertifiesParent)
            Observe(block.Justify);
        if (!admission.CheckUnique(proposal))
            return;
        if (block.View < pacemaker.View)
        {
            AcceptLate(proposal);
            return;
        }

        admission.NoteCurrent(block);
        if (missing.HoldIfOrphan(proposal) || !Accept(block))
            return;
        pool.ForwardMissed(block);
        VoteFor(block);
    }

    /// <summary>Votes for a block of the current view if that is safe (paper: safeNode). Otherwise only stores the block.</summary>
    public void VoteFor(Block block)
    {
        var before = safety.Record;
        if (voter.Sign(block) is not { } vote)
        {
            outbox.Add(new Effect.Keep(block));
            return;
        }

        // A repeated vote is already on disk.
        if (safety.Record != before)
        {
            proposer.ReserveTurnAfter(block);
            outbox.Persist(block);
        }

        votes.Send(vote, block);
    }

    /// <summary>Votes in the phase after the highest QC's (paper, algorithm 2, lines 19-21 and 26-28).</summary>
    public void VoteForCertified()
    {
        var certified = safety.HighQc;
        if (!voter.MayVote || certified.View != pacemaker.View || tree.Find(certified.Block) is not { } block)
            return;
        var written = safety.Record.LastVote?.Statement.Block == block.Id;
        if (safety.SignNextVote(certified) is not { } vote)
            return;
        proposer.ReserveTurnAfter(block);
        outbox.Persist(written ? null : block);
        votes.Send(vote, block);
    }

    /// <summary>As collector, has a quorum's votes (paper: onReceiveVote).</summary>
    public void OnCertificateFormed(QuorumCertificate certificate)
    {
        if (certificate.Step <= safety.HighQc.Step)
            return;
        Observe(certificate);
        votes.Announce(certificate);
    }

    /// <summary>Learns a QC, however it arrived: keeps the highest (paper: updateQCHigh), and enters the view that it opens.</summary>
    public void Observe(QuorumCertificate certificate)
    {
        if (admission.IgnoresSignatures)
            return;
        if (certificate.Step > safety.HighQc.Step)
        {
            safety.Observe(certificate);
            votes.Prune(certificate.Step.Next);
        }

        LockAndCommit(certificate);
        missing.FetchIfMissing(certificate);
        viewChange.Enter(rules.ViewOpenedBy(certificate), EntryReason.QuorumCertificate);
    }

    /// <summary>Applies the variant's locking and commit rules to a QC, once its block is known (paper: update).</summary>
    public void LockAndCommit(QuorumCertificate certificate)
    {
        if (tree.Find(certificate.Block) is null)
            return;
        safety.MoveLock(certificate, tree);
        if (rules.CommitAfter(certificate, tree) is { } newest)
            committer.Commit(newest, certificate);
    }

    /// <summary>As next leader, learns the highest QC of a replica that has timed out (paper: onReceiveNewView).</summary>
    public void OnComplaint(Complaint complaint)
    {
        if (!viewChange.CheckEntry(complaint))
            return;
        Observe(complaint.EntryCertificate);
        Observe(complaint.HighQc);
        if (complaint.Statement.View < pacemaker.View || complaint.HighQc.Step < safety.HighQc.Step)
            viewChange.SendCertificates(complaint.From);
        viewChange.Collect(complaint);
    }

    /// <summary>As next leader, has a quorum's complaints, and takes all replicas to the next view.</summary>
    public void OnTimeoutCertificateFormed(TimeoutCertificate certificate)
    {
        if (viewChange.IsObsolete(certificate))
            return;
        Observe(certificate);
        viewChange.BroadcastCertificates();
    }

    /// <summary>Learns a peer's highest certificates, and responds if the peer is behind.</summary>
    public void OnNextView(NextView next)
    {
        Observe(next.TimeoutCertificate);
        Observe(next.HighQc);
        if (next.HighQc.Step < safety.HighQc.Step)
            viewChange.SendCertificates(next.Sender);
    }

    /// <summary>Learns a TC, if the message has one, and enters the view that it opens.</summary>
    public void Observe(TimeoutCertificate? certificate)
    {
        if (certificate is null)
            return;
        safety.Observe(certificate);
        viewChange.Enter(certificate.View.Next, EntryReason.TimeoutCertificate);
    }

    /// <summary>Adds a block to the tree if it is valid, and takes the steps that have waited for it.</summary>
    public bool Accept(Block block, bool isCertified = false, bool keeps = false)
    {
        if (tree.Find(block.Id) is not null)
            return true;
        if (!admission.TryAdd(block, isCertified))
            return false;
        LockAndCommit(block.Justify);
        committer.CommitIfClosing(block);
        if (safety.HighQc.Block == block.Id)
            LockAndCommit(safety.HighQc);
        // The vote for an orphan must also make its parent durable. Otherwise the voters cannot forward the orphan after a power loss.
        if (keeps)
            outbox.Add(new Effect.Keep(block));
        foreach (var orphan in missing.TakeChildrenOf(block))
            OnProposal(orphan);
        return true;
    }

    // A block of a past view gets no vote, but later blocks may need it as an ancestor.
    private void AcceptLate(Proposal proposal)
    {
        var block = proposal.Block;
        if (missing.IsTooLate(block))
        {
            outbox.Refuse(Refusal.OldView, proposal.From, block.View);
        }
        else if (missing.IsUsefulWithoutQc(block))
        {
            Accept(block, keeps: true);
        }
        else
        {
            foreach (var late in missing.AddLate(proposal))
            {
                if (Accept(late.Block))
                    outbox.Add(new Effect.Keep(late.Block));
            }
        }
    }
}
