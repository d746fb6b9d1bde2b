namespace HotStuff.Consensus;

/// <content>Proposals (paper, algorithm 3, lines 2-12).</content>
public sealed partial class Replica
{
    /// <summary>As leader, extends the highest certified block, unless nothing needs ordering or committing (paper: onBeat).</summary>
    private void TryPropose()
    {
        var view = _pacemaker.View;
        var justify = _safety.HighQc;
        // Pending echoes of this replica's votes may change the proposal.
        if (_outbox.AwaitsEchoes || _lastProposedView == view || _recovery.IsRunning || _pacemaker.Complaining || justify.View >= view)
            return;
        if (_oneRound.NeedsStatuses)
        {
            if (Leader != _self || ChooseByStatuses(view) is not { } shown)
                return;
            justify = shown;
        }

        if (_salvage.Covers(view) && _deltaExpiredView == view && _tree.Find(justify.Block) is null)
            justify = _salvage.FallbackJustify ?? justify;
        if (_tree.Find(justify.Block) is not { } parent)
        {
            NoteMissingBlock(justify);
            if (_salvage.Covers(view))
                WaitDelta();
            return;
        }

        if (Leader != _self || HasVotedForRival(view))
            return;

        var segments = PickCommands(parent);
        if (HoldsBack(segments, justify, parent))
            segments = [];
        if (segments.IsEmpty && !_recovery.IsUpToFloor(parent.Justify) && StayIdleOrAnnounce(justify, parent))
            return;
        if (_rules.ViewOpenedBy(justify) != view && (_rules.WaitsAfterTimeout || MayBeCertified(view.Previous))
            && _deltaExpiredView != view)
        {
            WaitDelta();
            return;
        }

        _lastProposedView = view;
        var suspensions = _leaders.SuspensionsAfter(parent, view, _self, _rules.EndsView(justify));
        var block = Block.Create(
            _committee.Chain, _committee.Epoch, view, parent.Height.Next, _clock.TimeAfter(parent), _self, justify, segments, suspensions,
            _options.Limits.BatchDigests);
        // The proposal may skip the wait for the disk only if its view is reserved and the block carries the certificate that opened the
        // view. Otherwise that certificate must be persisted first.
        var isReserved = _safety.HasReserved(view) && _rules.ViewOpenedBy(justify) == view;
        if (_safety.SignProposal(block) is not { } proposal)
            return;
        if (IsTakeover)
            proposal = proposal with { EntryCertificate = _safety.HighTc };

        _proposalCount++;
        _lastSeen = block;
        RecordProposal(proposal);
        AddToTree(block);
        _oneRound.ForwardParent(justify, parent);
        if (isReserved)
            _outbox.Add(new Effect.Broadcast(proposal));
        SignVote(block, out var vote);
        _outbox.Persist(block);
        if (!isReserved)
            _outbox.Add(new Effect.Broadcast(proposal));
        if (vote is not null)
            SendVote(vote, block);
    }

    /// <summary>
    /// Whether the leader stays idle, because the last block or its QC shows that all commands are committed. If only the QC shows it, the
    /// leader announces the QC, which saves the view that an empty block would take.
    /// </summary>
    private bool StayIdleOrAnnounce(QuorumCertificate justify, Block parent)
    {
        if (_awaitsLanes)
            return _tree.IsSettled(parent) && PausesForLanes();
        if (_tree.IsSettled(parent))
            return true;
        var view = _pacemaker.View;
        if (_rules.ViewOpenedBy(justify) != view
            || !_tree.IsSettled(parent, _rules.CommitAfter(justify, _tree)?.Height ?? Height.Genesis))
        {
            return false;
        }

        // In the one-round protocol the peers form the QC themselves unless votes were lost, so announce it only after a delay.
        if (_idleAnnouncedView != view && _rules.CommitsInOneRound)
            _outbox.StartTimer(TimerKind.Certificate, _pacemaker.Timeout / CertificatesInTimeout);
        else if (_idleAnnouncedView != view)
            _outbox.Add(new Effect.Broadcast(new NextView(_self, justify, null)));
        _idleAnnouncedView = view;
        return true;
    }

    // Whether this replica has voted for the block of the view's other leader (the regular leader or the deputy). It then does not propose,
    // because it could not vote for its own block.
    private bool HasVotedForRival(View view) =>
        _safety.Record.LastVote is { Statement: var vote } && vote.View == view && vote.Block != _safety.Record.LastProposal?.Block;

    /// <summary>
    /// Whether the view has at least n-2f votes for one block, so the missing ones may still arrive in complaints. Byzantine replicas can
    /// omit their votes from their complaints, so a TC can form before the QC. Waiting for the remaining complaints saves the block, and
    /// keeps its proposer from being excluded.
    /// </summary>
    private bool MayBeCertified(View view) => _leaders.AllowsTakeover && _votes.LargestIn(view) >= _committee.Quorum - _committee.MaxFaulty;

    /// <summary>Waits for a QC on which a single honest replica may be locked (HotStuff-2).</summary>
    private void WaitDelta()
    {
        if (_deltaStartedView == _pacemaker.View)
            return;
        _deltaStartedView = _pacemaker.View;
        _outbox.StartTimer(TimerKind.Delta, _options.Pacemaker.Delta);
    }

    private void OnProposal(Proposal proposal)
    {
        var block = proposal.Block;
        if (Ignores(block.View, block.Id) || Ignores(block.Justify.View, block.Parent))
            return;
        var byCertificate = _rules.ViewOpenedBy(block.Justify) == block.View;
        // A forwarded proposal of a past view carries no TC, so none is required of it.
        var isEarlier = (block.Justify.Statement.Phase == Phase.Status || _salvage.BypassesStatuses(block)) && block.View < _pacemaker.View;
        var byTimeout = proposal.EntryCertificate?.View.Next == block.View || isEarlier;
        if (!byCertificate && !byTimeout)
        {
            Refuse(Refusal.NoEntryCertificate, proposal.From, block.View);
            return;
        }

        var isRegular = byCertificate && IsLeaderAfter(block.Justify, block.Proposer);
        var mayReplace = !byCertificate || (byTimeout && _leaders.AllowsTakeover);
        if (!isRegular && !(mayReplace && _leaders.LeaderAfterTimeout(block.View) == block.Proposer))
        {
            Refuse(Refusal.WrongLeader, proposal.From, block.View);
            return;
        }

        _recovery.Held.Note(proposal);
        if (proposal.EntryCertificate is { } entry)
            Observe(entry);
        if (block.Justify.Statement.Phase != Phase.Status)
            Observe(block.Justify);

        var first = RecordProposal(proposal);
        if (first.Block.Id != block.Id)
        {
            Refuse(Refusal.Equivocation, proposal.From, block.View);
            _outbox.Add(new Effect.Report(new DoubleProposal(
                block.Proposer, first.Signed.Statement, first.Signature, proposal.Signed.Statement, proposal.Signature)));
            // Only the one-round protocol keeps a second proposal, and only of a past view: other replicas may have voted for it, and a
            // leader after a timeout must know both blocks.
            if (!_rules.CommitsInOneRound || block.View >= _pacemaker.View)
                return;
        }

        if (block.View < _pacemaker.View)
        {
            // The proposal is of a past view, but it may still be the missing certified block or an ancestor of it.
            if (IsTooLate(block))
            {
                Refuse(Refusal.OldView, proposal.From, block.View);
                return;
            }

            if (_rules.CommitsInOneRound && _tree.ParentOf(block) is not null)
            {
                Accept(block, keeps: true);
                return;
            }

            _orphans.Add(proposal);
            AcceptMissing();
            return;
        }

        _lastSeen = block;
        if (block.Proposer != _self)
            _clock.Compare(block);
        if (_tree.ParentOf(block) is null && block.Height > _tree.Root.Height)
        {
            _orphans.Add(proposal);
            NoteMissingBlock(block.Justify);
            return;
        }

        if (!Accept(block))
            return;
        _forwarding.ForwardMissed(_leaders.LeaderAfter(block), block, _proposalCount);
        VoteFor(block);
    }

    // Whether a block of a past view is useless. It matters only if it may be a missing certified block or its ancestor, or, in the
    // one-round protocol, if a leader may have to extend it.
    private bool IsTooLate(Block block) =>
        _rules.CommitsInOneRound ? block.View <= _tree.Root.View : block.View > _missing?.View || _missing is null;

    /// <summary>Records the proposal and returns its proposer's first in that view. A view may have two proposers.</summary>
    private Proposal RecordProposal(Proposal proposal)
    {
        var view = proposal.Block.View;
        if (view > _latestProposalView)
        {
            _latestProposals.Clear();
            _latestProposalView = view;
        }

        if (view < _latestProposalView)
            return proposal;
        if (!_latestProposals.TryGetValue(proposal.From, out var first))
            _latestProposals.Add(proposal.From, first = proposal);
        return first;
    }

    // Whether the proposer leads the view that the QC opens. It is also true while the certified block is missing, since the proposal is
    // checked again when that block arrives.
    private bool IsLeaderAfter(QuorumCertificate certificate, ReplicaId proposer) =>
        LeaderAfter(certificate) is not { } leader || leader == proposer;

    /// <summary>
    /// Adds a block to the tree if it is valid, and then handles the orphans that waited for it. With <paramref name="isCertified"/> it
    /// skips some checks, because a quorum has already checked a certified block and its ancestors.
    /// </summary>
    private bool Accept(Block block, bool isCertified = false, bool keeps = false)
    {
        if (_tree.Find(block.Id) is not null)
            return true;
        if (_tree.ParentOf(block) is not { } parent || !BlockTree.Fits(block, parent))
        {
            Refuse(Refusal.WrongParent, block.Proposer, block.View);
            return false;
        }

        // Statuses replace the lock in the one-round protocol, so a violation is reported as a conflict with the lock.
        if (!isCertified && !_oneRound.IsJustified(block))
        {
            Refuse(Refusal.ConflictsWithLock, block.Proposer, block.View);
            return false;
        }

        if (!block.Suspensions.SequenceEqual(_leaders.SuspensionsAfter(parent, block.View, block.Proposer, _rules.EndsView(block.Justify))))
        {
            Refuse(Refusal.WrongSuspensions, block.Proposer, block.View);
            return false;
        }

        if (!isCertified && !block.IsEmpty && _tree.IsClosed(parent))
        {
            Refuse(Refusal.EpochClosed, block.Proposer, block.View);
            return false;
        }

        // With statuses as justifies, a Byzantine leader can extend its own future-dated blocks without any honest vote. Trimming the tree
        // would keep that branch, so its length is limited here.
        if (!isCertified && _tree.Count >= _options.UncommittedBlocks && _clock.IsFromTheFuture(block)
            && _tree.Uncommitted(parent).Count() >= _options.UncommittedBlocks / 2)
        {
            Refuse(Refusal.FromTheFuture, block.Proposer, block.View);
            return false;
        }

        _recovery.DetectLostProposal(block);
        AddToTree(block);
        Apply(block.Justify);
        if (_executedByPeers?.Closing == block.Id)
            Commit(block);
        if (_safety.HighQc.Block == block.Id)
            Apply(_safety.HighQc);
        if (_missing?.Block == block.Id)
            _missing = null;
        // The vote for an orphan must also make its parent durable. Otherwise the voters cannot forward the orphan after a power loss.
        if (keeps)
            _outbox.Add(new Effect.Keep(block));
        foreach (var orphan in _orphans.TakeChildrenOf(block.Id))
            OnProposal(orphan);

        return true;
    }

    private void AddToTree(Block block)
    {
        _tree.Add(block, _rules.CommitAfter(block.Justify, _tree)?.Height);
        if (_tree.Count > _options.UncommittedBlocks)
            _tree.Trim(_pacemaker.View, [block.Id, _safety.HighQc.Block, _safety.Lock.Block, .. _oneRound.ExtendableBlocks]);
    }
}
