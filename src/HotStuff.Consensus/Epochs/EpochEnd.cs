namespace HotStuff.Consensus;

/// <summary>Statement that an epoch's closing block was executed.</summary>
/// <param name="Epoch">Ending epoch.</param>
/// <param name="Height">Closing height.</param>
/// <param name="Closing">Closing block.</param>
/// <param name="Opening">Next epoch's <see cref="Block.Opening"/>.</param>
/// <param name="Change">Digest of the epoch change.</param>
internal readonly record struct EndStatement(Epoch Epoch, Height Height, BlockId Closing, BlockId Opening, Digest Change)
{
    /// <summary>The statement for a committed closing block.</summary>
    public static EndStatement Of(ChainId chain, Block closing, CommandBatch change) =>
        new(closing.Epoch, closing.Height, closing.Id, Block.Opening(chain, closing).Id, change.BodyDigest);

    public override string ToString() => $"end of {Epoch} at {Height} {Closing}";
}

/// <summary>One replica's part of an end certificate.</summary>
/// <param name="Statement">Signed statement.</param>
/// <param name="Share">The partial signature over <see cref="SignedBytes.End"/>.</param>
internal sealed record EndShare(EndStatement Statement, SignatureShare Share) : ConsensusMessage
{
    public override ReplicaId From => Share.Signer;

    public override Epoch Epoch => Statement.Epoch;
}

/// <summary>
/// Proof that a quorum executed the closing block. Only this starts the next epoch, so f+1 honest old validators hold its initial state.
/// </summary>
/// <param name="Statement">Signed statement.</param>
/// <param name="Signature">Combined signature of n-f replicas.</param>
internal sealed record EndCertificate(EndStatement Statement, Signature Signature)
{
    /// <summary>The epoch that ended.</summary>
    public Epoch Epoch => Statement.Epoch;

    /// <summary>The opening block's QC, implied by this certificate.</summary>
    public QuorumCertificate Opening =>
        new(new VoteStatement(Epoch.Next, View.Genesis, Statement.Opening, Phase.Generic), Signature.None);

    public override string ToString() => $"certificate({Statement})";
}

/// <summary>
/// The proof of one epoch change: the old epoch's end certificate and the new configuration. It is verifiable without blocks, so the
/// handovers of all epochs lead from the genesis file to the current validators.
/// </summary>
/// <param name="End">Old epoch's certificate.</param>
/// <param name="Change">New configuration.</param>
internal sealed record Handover(EndCertificate End, CommandBatch Change)
{
    /// <summary>Whether the certificate is about this change.</summary>
    public bool IsWhole => Change.BodyDigest == End.Statement.Change && EpochChange.IsChange(Change);
}

/// <summary>Tells a lagging replica how its epoch ended.</summary>
/// <param name="Sender">Sender, irrelevant to validity.</param>
/// <param name="Handover">The proof.</param>
internal sealed record EpochEnd(ReplicaId Sender, Handover Handover) : ConsensusMessage
{
    public override ReplicaId From => Sender;

    public override Epoch Epoch => Handover.End.Epoch;
}
