using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// A certificate is a <see cref="SignerBitmap"/> of exactly a quorum, followed by the 48-byte aggregate BLS12-381 signature.
/// </summary>
/// <param name="committee">The validators; validator i is participant i + 1.</param>
/// <param name="keys">Their keys, with verified proofs of possession and the quorum as threshold.</param>
internal sealed class BlsMultiScheme(Committee committee, MultiSignatureKeys keys) : BlsQuorumScheme(committee, keys)
{
    internal const string SchemeName = "bls-multi";

    private int BitmapSize => SignerBitmap.SizeOf(Committee);

    public override bool VerifyCombined(ReadOnlySpan<byte> statement, Signature combined)
    {
        var bytes = combined.Bytes.Span;
        return bytes.Length == BitmapSize + BlsSignature.CompressedSize
            && SignerBitmap.TryRead(Committee, bytes[..BitmapSize]) is { } signers
            && keys.Verify(Hash(statement), [.. signers.Select(ParticipantOf)], bytes[BitmapSize..]);
    }

    /// <summary>Shared with the signers, which hash the same statements.</summary>
    internal static RecentHashes Hashes { get; } = new(HashedMessage.OfAggregate);

    private protected override HashedMessage Hash(ReadOnlySpan<byte> statement) => Hashes.Of(statement);

    private protected override byte[] CertificateOf(IEnumerable<ReplicaId> signers, byte[] combined) =>
        [.. SignerBitmap.Of(Committee, signers), .. combined];
}
