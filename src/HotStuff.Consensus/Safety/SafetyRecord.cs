namespace HotStuff.Consensus;

/// <summary>State that prevents equivocation. Must be durable before dependent signatures are sent (<see cref="SafetyRules"/>).</summary>
/// <param name="Epoch">The record's epoch.</param>
/// <param name="LastVote">Highest vote, if any. May be repeated, never contradicted.</param>
/// <param name="LastProposal">Last own proposal, if any. A zero block id reserves the view for any block.</param>
/// <param name="HighestComplaint">Highest abandoned view, or 0.</param>
/// <param name="Lock">Locked block's QC (paper: lockedQC).</param>
/// <param name="HighQc">Highest QC (paper: genericQC, prepareQC).</param>
/// <param name="HighTc">Highest TC.</param>
/// <param name="Floor">
/// Highest view of possibly lost signatures, or 0. Proposals, votes and the voted blocks' justifies must be above it.
/// </param>
internal sealed record SafetyRecord(
    Epoch Epoch,
    Vote? LastVote,
    VoteStatement? LastProposal,
    View HighestComplaint,
    QuorumCertificate Lock,
    QuorumCertificate HighQc,
    TimeoutCertificate? HighTc,
    View Floor = default)
{
    /// <summary>Block id of a reservation.</summary>
    internal static readonly BlockId AnyBlock;

    /// <summary>Last voted block, for a <see cref="ViewStatus"/>. One-round protocol only.</summary>
    public VotedBlock? LastVoted { get; init; }

    /// <summary>An empty record, given the QC of the epoch's first block.</summary>
    public static SafetyRecord Initial(QuorumCertificate genesis) =>
        new(genesis.Statement.Epoch, null, null, View.Genesis, genesis, genesis, null);
}
