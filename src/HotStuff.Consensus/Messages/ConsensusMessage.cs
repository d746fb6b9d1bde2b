namespace HotStuff.Consensus;

/// <summary>A protocol message between replicas.</summary>
internal closed record ConsensusMessage
{
    /// <summary>Sender. Authentic once <see cref="Verified{T}"/>, except for the self-certifying <see cref="NextView"/>.</summary>
    public abstract ReplicaId From { get; }

    /// <summary>The message's epoch.</summary>
    public virtual Epoch Epoch => Epoch.Genesis;
}

/// <summary>A leader's block for its view (paper, algorithm 3: GENERIC).</summary>
/// <param name="Block">Proposed block.</param>
/// <param name="EntryCertificate">Previous view's TC, if needed.</param>
/// <param name="Signature">The proposer's signature over <see cref="SignedBytes.Proposal"/>.</param>
internal sealed record Proposal(Block Block, TimeoutCertificate? EntryCertificate, Signature Signature) : ConsensusMessage
{
    public override ReplicaId From => Block.Proposer;

    public override Epoch Epoch => Block.Epoch;

    /// <summary>The signed part, without the block.</summary>
    public SignedProposal Signed => new(new VoteStatement(Block.Epoch, Block.View, Block.Id, Phase.Generic), Signature);
}

/// <summary>A replica's vote.</summary>
/// <param name="Statement">Signed statement.</param>
/// <param name="Share">The partial signature over <see cref="SignedBytes.Vote"/>.</param>
internal sealed record Vote(VoteStatement Statement, SignatureShare Share) : ConsensusMessage
{
    public override ReplicaId From => Share.Signer;

    public override Epoch Epoch => Statement.Epoch;
}

/// <summary>A signed timeout vote (paper: NEW-VIEW).</summary>
/// <param name="Statement">Abandoned view.</param>
/// <param name="Share">Partial signature over <see cref="SignedBytes.Complaint"/>.</param>
/// <param name="HighQc">Sender's highest QC.</param>
/// <param name="EntryCertificate">Previous view's TC, unless <paramref name="HighQc"/> opened the view.</param>
/// <param name="LastVote">Sender's last vote, to rebuild a crashed collector's QC.</param>
internal sealed record Complaint(
    ComplaintStatement Statement,
    SignatureShare Share,
    QuorumCertificate HighQc,
    TimeoutCertificate? EntryCertificate,
    Vote? LastVote) : ConsensusMessage
{
    public override ReplicaId From => Share.Signer;

    public override Epoch Epoch => Statement.Epoch;
}

/// <summary>
/// The highest certificates, broadcast with a new TC and sent to lagging replicas. Basic HotStuff also announces phases with it (paper,
/// algorithm 2: PRE-COMMIT and COMMIT).
/// </summary>
/// <param name="Sender">Sender, irrelevant to validity.</param>
/// <param name="HighQc">Highest QC.</param>
/// <param name="TimeoutCertificate">Highest TC, if it opens a later view or a takeover.</param>
internal sealed record NextView(ReplicaId Sender, QuorumCertificate HighQc, TimeoutCertificate? TimeoutCertificate) : ConsensusMessage
{
    public override ReplicaId From => Sender;

    public override Epoch Epoch => HighQc.Statement.Epoch;
}
