namespace HotStuff.Consensus;

/// <summary>A replica's last vote, sent to the new leader after a timeout in the one-round protocol.</summary>
/// <param name="View">New view.</param>
/// <param name="Signed">The status.</param>
/// <param name="EntryCertificate">Previous view's TC.</param>
/// <param name="Complaint">Complaint about the previous view, kept for the sender's recovery (<see cref="HeldSignatures"/>).</param>
internal sealed record ViewStatus(View View, SignedStatus Signed, TimeoutCertificate EntryCertificate, SignedComplaint Complaint)
    : ConsensusMessage
{
    public override ReplicaId From => Signed.Signer;

    public override Epoch Epoch => EntryCertificate.Statement.Epoch;
}

/// <summary>A replica's promise that this is its final vote below a view. Signed once per view.</summary>
/// <param name="Signer">Promising replica.</param>
/// <param name="Last">Voted block; null before the epoch's first vote.</param>
/// <param name="Signature">The identity signature over <see cref="SignedBytes.Status"/>.</param>
internal sealed record SignedStatus(ReplicaId Signer, VotedBlock? Last, Signature Signature);

/// <summary>A voted block with its proposer's signature, so voters cannot invent one.</summary>
/// <param name="View">The block's view.</param>
/// <param name="Block">The block.</param>
/// <param name="Proposer">Its proposer.</param>
/// <param name="Signature">The leader's signature over <see cref="SignedBytes.Proposal"/>.</param>
internal sealed record VotedBlock(View View, BlockId Block, ReplicaId Proposer, Signature Signature);

/// <summary>An earlier proposal, forwarded because it may be committed and its proposer down.</summary>
/// <param name="Sender">Sender, irrelevant to validity.</param>
/// <param name="Proposal">The proposal.</param>
internal sealed record ForwardedProposal(ReplicaId Sender, Proposal Proposal) : ConsensusMessage
{
    public override ReplicaId From => Sender;

    public override Epoch Epoch => Proposal.Epoch;
}
