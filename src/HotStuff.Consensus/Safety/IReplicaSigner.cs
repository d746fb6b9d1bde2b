namespace HotStuff.Consensus;

/// <summary>
/// A replica's deterministic signer. Stateful signers return <see cref="Signature.None"/> for conflicting statements, which are then not
/// sent.
/// </summary>
internal interface IReplicaSigner
{
    /// <summary>Key owner.</summary>
    ReplicaId Replica { get; }

    /// <summary>Signs with the quorum scheme's key.</summary>
    Signature SignShare(ReadOnlySpan<byte> statement);

    /// <summary>Signs with the identity key.</summary>
    Signature Sign(ReadOnlySpan<byte> statement);
}
