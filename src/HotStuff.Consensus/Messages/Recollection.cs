namespace HotStuff.Consensus;

/// <summary>Recovery request: a starting replica asks for its latest signatures and the highest certificates.</summary>
/// <param name="Sender">Requester.</param>
/// <param name="Number">Per-start nonce, which exposes stale responses.</param>
internal sealed record Inquiry(ReplicaId Sender, UInt128 Number) : ConsensusMessage
{
    public override ReplicaId From => Sender;

    /// <summary>
    /// Sender's <see cref="SafetyRecord.Floor"/> while it lacks a higher QC, otherwise 0. Peers keep proposing, even when idle, until that
    /// QC exists.
    /// </summary>
    public View Floor { get; init; }

    /// <summary>Sender's epoch.</summary>
    public override Epoch Epoch => InEpoch;

    /// <summary>Sender's epoch. Peers in later epochs answer with its handover.</summary>
    public Epoch InEpoch { get; init; }
}

/// <summary>Recovery response to an <see cref="Inquiry"/>.</summary>
/// <param name="Sender">Responder.</param>
/// <param name="Number">Request nonce.</param>
/// <param name="Held">Requester's signatures.</param>
/// <param name="HighQc">Responder's highest QC.</param>
/// <param name="HighTc">Responder's highest TC.</param>
internal sealed record Recollection(
    ReplicaId Sender, UInt128 Number, HeldSignatures Held, QuorumCertificate HighQc, TimeoutCertificate? HighTc) : ConsensusMessage
{
    public override ReplicaId From => Sender;

    public override Epoch Epoch => HighQc.Statement.Epoch;

    /// <summary>Whether the sender is neither recovering nor below its floor.</summary>
    public bool KnowsItsVotes { get; init; }
}

/// <summary>A replica's latest signed statements, as held by a peer.</summary>
/// <param name="Signer">Their signer.</param>
/// <param name="Vote">Highest vote, if any.</param>
/// <param name="Complaint">Highest complaint, if any.</param>
/// <param name="Proposal">Highest proposal, if any.</param>
internal sealed record HeldSignatures(ReplicaId Signer, Vote? Vote, SignedComplaint? Complaint, SignedProposal? Proposal);

/// <summary>A complaint without attachments.</summary>
/// <param name="Statement">Abandoned view.</param>
/// <param name="Share">The signature over <see cref="SignedBytes.Complaint"/>.</param>
internal sealed record SignedComplaint(ComplaintStatement Statement, SignatureShare Share);

/// <summary>A proposal without its block.</summary>
/// <param name="Statement">Proposed block; the phase is meaningless.</param>
/// <param name="Signature">The signature over <see cref="SignedBytes.Proposal"/>.</param>
internal sealed record SignedProposal(VoteStatement Statement, Signature Signature);
