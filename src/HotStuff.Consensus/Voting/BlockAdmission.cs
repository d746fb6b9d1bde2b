namespace HotStuff.Consensus;

/// <summary>Decides which proposals and blocks enter the tree. A check that fails reports its reason.</summary>
internal sealed class BlockAdmission(
    ProtocolSetup setup,
    SafetyRules safety,
    Pacemaker pacemaker,
    BlockTree tree,
    BlockClock clock,
    Leadership leadership,
    LeaderDebts debts,
    Abstention abstention,
    EpochEnding ending,
    Recovery recovery,
    OneRoundViewChange oneRound,
    Outbox outbox)
{
    // Each proposer's first proposal in view _latestProposalView.
    private readonly Dictionary<ReplicaId, Proposal> _latestProposals = [];

    // Highest view of any replica's proposal.
    private View _latestProposalView;

    // Once the end is certified, this epoch's signatures prove nothing more. Only hashes from the closing block downwards do.
    public bool IgnoresSignatures => ending.IsCertified;

    /// <summary>Checks that a certificate has opened the proposal's view, and made its sender the leader.</summary>
    public bool CheckLeader(Proposal proposal)
    {
        var block = proposal.Block;
        if (IgnoresSignatures)
            return false;
        var byCertificate = setup.Rules.ViewOpenedBy(block.Justify) == block.View;
        // A forwarded proposal of a past view carries no TC, so none is required of it.
        var isEarlier = !block.CertifiesParent && block.View < pacemaker.View;
        var byTimeout = proposal.EntryCertificate?.View.Next == block.View || isEarlier;
        if (!byCertificate && !byTimeout)
            return Reject(block, Refusal.NoEntryCertificate);

        var isRegular = byCertificate && IsLeaderAfter(block.Justify, block.Proposer);
        var mayReplace = !byCertificate || (byTimeout && setup.Leaders.AllowsTakeover);
        if (!isRegular && !(mayReplace && setup.Leaders.LeaderAfterTimeout(block.View) == block.Proposer))
            return Reject(block, Refusal.WrongLeader);
        recovery.Held.Note(proposal);
        return true;
    }

    /// <summary>Checks that the leader has proposed no other block in this view, and reports the evidence if it has.</summary>
    public bool CheckUnique(Proposal proposal)
    {
        var block = proposal.Block;
        var first = RecordProposal(proposal);
        if (first.Block.Id == block.Id)
            return true;
        outbox.Refuse(Refusal.Equivocation, proposal.From, block.View);
        outbox.Add(new Effect.Report(new DoubleProposal(
            block.Proposer, first.Signed.Statement, first.Signature, proposal.Signed.Statement, proposal.Signature)));
        debts.OnEquivocation(block.Proposer);
        // Only the one-round protocol keeps a second proposal, and only of a past view: other replicas may have voted for it, and a
        // leader after a timeout must know both blocks.
        return setup.Rules.CommitsInOneRound && block.View < pacemaker.View;
    }

    /// <summary>The block with its proposer's signature, if it is that proposer's first in the latest view.</summary>
    public Proposal? ProposalOf(Block block) =>
        _latestProposals.TryGetValue(block.Proposer, out var proposal) && proposal.Block.Id == block.Id ? proposal : null;

    /// <summary>Notes a block that has arrived in its own view.</summary>
    public void NoteCurrent(Block block)
    {
        leadership.NoteSeen(block);
        if (block.Proposer != setup.Self)
            clock.Compare(block);
    }

    /// <summary>
    /// Adds a block to the tree if it is valid. With <paramref name="isCertified"/> it skips some checks, because a quorum has already
    /// checked a certified block and its ancestors.
    /// </summary>
    public bool TryAdd(Block block, bool isCertified)
    {
        if (tree.ParentOf(block) is not { } parent || !BlockTree.Fits(block, parent))
            return Reject(block, Refusal.WrongParent);
        // Statuses replace the lock in the one-round protocol, so a violation is reported as a conflict with the lock.
        if (!isCertified && !oneRound.IsJustified(block))
            return Reject(block, Refusal.ConflictsWithLock);
        if (!isCertified && !HasRightExclusions(block, parent))
            return Reject(block, Refusal.WrongSuspensions);
        if (!isCertified && !block.IsEmpty && tree.IsClosed(parent))
            return Reject(block, Refusal.EpochClosed);
        if (!isCertified && OverfillsTree(block, parent))
            return Reject(block, Refusal.FromTheFuture);
        recovery.DetectLostProposal(block);
        AddToTree(block);
        if (!isCertified)
            abstention.OnBlock(block, clock.IsPostdated(block));
        return true;
    }

    /// <summary>Adds the block that this replica has just built, which needs no checks.</summary>
    public void AddOwn(Proposal proposal)
    {
        NoteCurrent(proposal.Block);
        RecordProposal(proposal);
        AddToTree(proposal.Block);
        abstention.OnBlock(proposal.Block, isPostdated: false);
    }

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
        leadership.LeaderAfter(certificate) is not { } leader || leader == proposer;

    private bool HasRightExclusions(Block block, Block parent) => block.Exclusions.SequenceEqual(
        setup.Leaders.ExclusionsAfter(parent, block.View, block.Proposer, setup.Rules.EndsView(block.Justify)));

    // With statuses as justifies, a Byzantine leader can extend its own future-dated blocks without any honest vote. Trimming the tree
    // would keep that branch, so its length is limited here.
    private bool OverfillsTree(Block block, Block parent) =>
        tree.Count >= setup.Options.UncommittedBlocks && clock.IsFromTheFuture(block)
        && tree.Uncommitted(parent).Count() >= setup.Options.UncommittedBlocks / 2;

    private void AddToTree(Block block)
    {
        tree.Add(block, setup.Rules.CommitAfter(block.Justify, tree)?.Height);
        if (tree.Count > setup.Options.UncommittedBlocks)
            tree.Trim(pacemaker.View, [block.Id, safety.HighQc.Block, safety.Lock.Block, .. oneRound.ExtendableBlocks]);
    }

    private bool Reject(Block block, Refusal reason)
    {
        outbox.Refuse(reason, block.Proposer, block.View);
        return false;
    }
}
