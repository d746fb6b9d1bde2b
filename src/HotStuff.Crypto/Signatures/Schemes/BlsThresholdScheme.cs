using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>A certificate is one 48-byte BLS12-381 threshold signature, which is identical for every quorum.</summary>
/// <param name="committee">The validators; validator i is participant i + 1.</param>
/// <param name="keys">Their keys, with the quorum as threshold.</param>
internal sealed class BlsThresholdScheme(Committee committee, ThresholdKeys keys) : BlsQuorumScheme(committee, keys)
{
    internal const string SchemeName = "bls";

    public override bool VerifyCombined(ReadOnlySpan<byte> statement, Signature combined) =>
        combined.Bytes.Length == BlsSignature.CompressedSize && keys.Verify(Hash(statement), combined.Bytes.Span);

    /// <summary>Shared with the signers, which hash the same statements.</summary>
    internal static RecentHashes Hashes { get; } = new(HashedMessage.Of);

    private protected override HashedMessage Hash(ReadOnlySpan<byte> statement) => Hashes.Of(statement);

    private protected override byte[] CertificateOf(IEnumerable<ReplicaId> signers, byte[] combined) => combined;
}
