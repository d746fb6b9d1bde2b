namespace HotStuff.Consensus;

/// <summary>Signed content of a checkpoint.</summary>
/// <param name="Epoch">Signers' epoch.</param>
/// <param name="Height">Last included block's height, at least 1.</param>
/// <param name="Block">That block.</param>
/// <param name="Snapshot">Manifest digest, covering all bytes.</param>
internal readonly record struct CheckpointStatement(Epoch Epoch, Height Height, BlockId Block, Digest Snapshot)
{
    public override string ToString() => $"{Height} {Block} snapshot {Snapshot}";
}

/// <summary>A replica's attestation of its own snapshot.</summary>
/// <param name="Statement">Signed statement.</param>
/// <param name="Share">The partial signature over <see cref="SignedBytes.Checkpoint"/>.</param>
internal sealed record CheckpointShare(CheckpointStatement Statement, SignatureShare Share);

/// <summary>
/// Proof that a quorum took the same snapshot. One signer is honest, so the block is committed and any source may supply the snapshot.
/// </summary>
/// <param name="Statement">Signed statement.</param>
/// <param name="Signature">Combined signature of n-f replicas.</param>
internal sealed record CheckpointCertificate(CheckpointStatement Statement, Signature Signature)
{
    /// <summary>Last included block's height.</summary>
    public Height Height => Statement.Height;

    public override string ToString() => $"checkpoint({Statement})";
}
