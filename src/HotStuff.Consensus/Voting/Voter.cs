namespace HotStuff.Consensus;

/// <summary>The conditions for a vote beyond those of <see cref="SafetyRules"/>: time, pace, recovery and statuses.</summary>
internal sealed class Voter(
    ProtocolSetup setup,
    SafetyRules safety,
    BlockTree tree,
    BlockClock clock,
    BlockAdmission admission,
    Abstention abstention,
    Recovery recovery,
    Outbox outbox)
{
    public bool MayVote => !recovery.IsRunning && setup.IsValidator;

    /// <summary>Signs the first vote for a received block; null if none is needed, or if the block is rejected.</summary>
    public Vote? Sign(Block block)
    {
        // A block that already has a QC needs only the votes of later phases.
        if (!setup.IsValidator || safety.HighQc.Block == block.Id)
            return null;
        if (abstention.Withholds(block))
            return null;
        Vote? vote = null;
        var reason = clock.IsFromTheFuture(block) ? Refusal.FromTheFuture
            : clock.IsFromThePast(block) ? Refusal.FromThePast
            : recovery.IsRunning ? Refusal.Remembering : SignVote(block, out vote);
        if (reason is { } refusal)
            outbox.Refuse(refusal, block.Proposer, block.View);
        return vote;
    }

    /// <summary>Signs the first vote for the block that this replica has just built; null if it may not.</summary>
    public Vote? SignOwn(Block block) => SignVote(block, out var vote) is null ? vote : null;

    private Refusal? SignVote(Block block, out Vote? vote)
    {
        vote = null;
        // In the one-round protocol, a status must show the voted block with its proposer's signature, so the replica votes only if it has
        // that signature.
        var proposal = admission.ProposalOf(block);
        if (setup.Rules.CommitsInOneRound && proposal is null)
            return Refusal.OldView;
        if (safety.SignVote(block, tree, out vote) is { } refusal)
            return refusal;
        if (setup.Rules.CommitsInOneRound)
            safety.NoteVoted(proposal!);
        clock.NoteVoted(block);
        return null;
    }
}
