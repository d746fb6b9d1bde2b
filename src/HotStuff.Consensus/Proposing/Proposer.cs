using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>Builds this replica's blocks, at most one in a view.</summary>
internal sealed class Proposer(
    ProtocolSetup setup,
    SafetyRules safety,
    Pacemaker pacemaker,
    BlockTree tree,
    BlockClock clock,
    Leadership leadership,
    LeaderWait wait,
    CommandPool pool,
    BlockAdmission admission,
    MissingBlocks missing,
    Recovery recovery,
    OneRoundViewChange oneRound,
    Outbox outbox)
{
    // Last view in which this replica built a block.
    private View _lastProposedView;

    /// <summary>Whether it is this replica's turn.</summary>
    public bool Leads => setup.IsValidator && leadership.Leader == setup.Self && !HasVotedForRival(pacemaker.View);

    /// <summary>
    /// The block to extend, normally that of the highest QC; null if nothing can be proposed now. The parent decides who leads, so every
    /// replica looks for it.
    /// </summary>
    public (Block Parent, QuorumCertificate Justify)? ChooseParent()
    {
        var view = pacemaker.View;
        // Pending echoes of this replica's votes may change the proposal.
        if (outbox.AwaitsEchoes || _lastProposedView == view || recovery.IsRunning || pacemaker.Complaining || safety.HighQc.View >= view)
            return null;
        if ((oneRound.NeedsStatuses ? JustifyByStatuses() : safety.HighQc) is not { } justify)
            return null;
        if (tree.Find(justify.Block) is { } parent)
            return (parent, justify);
        missing.FetchIfMissing(justify);
        return null;
    }

    /// <summary>The next block's commands, perhaps none; null if the leader stays idle or waits.</summary>
    public ImmutableArray<CommandBatch>? ChooseCommands(Block parent, QuorumCertificate justify)
    {
        var batches = pool.Pick(parent);
        if (wait.HoldsBack(batches, justify, parent))
            batches = [];
        if (batches.IsEmpty && !recovery.IsUpToFloor(parent.Justify) && wait.StayIdleOrAnnounce(justify, parent))
            return null;
        return wait.WaitsForHigherQc(justify) ? null : batches;
    }

    /// <summary>Creates the current view's block (paper: createLeaf).</summary>
    public Block CreateBlock(Block parent, QuorumCertificate justify, ImmutableArray<CommandBatch> batches)
    {
        var view = _lastProposedView = pacemaker.View;
        var exclusions = setup.Leaders.ExclusionsAfter(parent, view, setup.Self, setup.Rules.EndsView(justify));
        return Block.Create(
            setup.Committee.Chain, setup.Committee.Epoch, view, parent.Height.Next, clock.TimeAfter(parent), setup.Self, justify, batches,
            exclusions, setup.Options.Limits.BatchDigests);
    }

    /// <summary>Signs the block and adds it to the tree; null if the signature might equivocate.</summary>
    public Proposal? Sign(Block block, Block parent)
    {
        if (safety.SignProposal(block) is not { } proposal)
            return null;
        if (leadership.IsTakeover)
            proposal = proposal with { EntryCertificate = safety.HighTc };
        pool.NoteProposed();
        admission.AddOwn(proposal);
        oneRound.ForwardParent(block.Justify, parent);
        return proposal;
    }

    /// <summary>
    /// If this replica leads the next view, reserves that view in the safety record. The reservation is written together with the vote, so
    /// the proposal need not wait for the disk.
    /// </summary>
    public void ReserveTurnAfter(Block voted)
    {
        if (setup.Leaders.LeaderAfter(voted) == setup.Self)
            safety.Reserve(voted.View.Next);
    }

    /// <summary>
    /// Whether a proposal may skip the wait for the disk: its view is reserved, and the block carries the certificate that opened the view.
    /// Otherwise that certificate must be persisted first. Signing uses up the reservation.
    /// </summary>
    public bool HasReservedViewOf(Block block) => safety.HasReserved(block.View) && setup.Rules.ViewOpenedBy(block.Justify) == block.View;

    // Whether this replica has voted for the block of the view's other leader (the regular leader or the deputy). It then does not propose,
    // because it could not vote for its own block.
    private bool HasVotedForRival(View view) =>
        safety.Record.LastVote is { Statement: var vote } && vote.View == view && vote.Block != safety.Record.LastProposal?.Block;

    /// <summary>The one-round protocol's justify after a timeout; null while statuses or their blocks are missing.</summary>
    private QuorumCertificate? JustifyByStatuses()
    {
        if (leadership.Leader != setup.Self)
            return null;
        if (oneRound.JustifyByStatuses(tolerances: 1) is { } choice)
            return choice;
        // The chosen block is too old, or more than one clock tolerance ahead, and perhaps only Byzantine replicas named it. So wait Delta
        // for more statuses before extending it.
        return oneRound.JustifyByStatuses(tolerances: 2) is { } late && !wait.WaitsDelta() ? late : null;
    }
}
