using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Base of the BLS12-381 schemes.</summary>
/// <remarks>
/// Verification is optimistic, because a share costs as much to verify as a certificate. If the combined signature fails to verify, the
/// invalid shares are identified, and their signers' later shares are verified on arrival. The connection must therefore authenticate the
/// signer.
/// </remarks>
internal abstract class BlsQuorumScheme : IQuorumScheme
{
    private readonly ParticipantKeys _keys;

    private protected BlsQuorumScheme(Committee committee, ParticipantKeys keys)
    {
        if (keys.Participants != committee.Size || keys.Threshold != committee.Quorum)
        {
            throw new ArgumentException(
                $"keys of {keys.Threshold} of {keys.Participants} for a committee of {committee.Quorum} of {committee.Size}", nameof(keys));
        }

        Committee = committee;
        _keys = keys;
    }

    public bool CombinesAtOnce => false;

    private protected Committee Committee { get; }

    public bool VerifyShare(ReadOnlySpan<byte> statement, SignatureShare share) =>
        Committee.Contains(share.Signer)
        && share.Signature.Bytes.Length == BlsSignature.UncompressedSize
        && (!_keys.IsSuspect(ParticipantOf(share.Signer)) || _keys.VerifyShare(Hash(statement), ShareOf(share)));

    public bool ProvesShare(ReadOnlySpan<byte> statement, SignatureShare share) =>
        Committee.Contains(share.Signer)
        && share.Signature.Bytes.Length == BlsSignature.UncompressedSize
        && _keys.VerifyShare(Hash(statement), ShareOf(share));

    public CombineResult Combine(ReadOnlySpan<byte> statement, IReadOnlyList<SignatureShare> shares)
    {
        var combined = new byte[BlsSignature.CompressedSize];
        var bad = new List<int>();
        return _keys.TryCombine(Hash(statement), [.. shares.Select(ShareOf)], combined, bad)
            ? new CombineResult.Combined(
                new Signature(CertificateOf(shares.Take(Committee.Quorum).Select(share => share.Signer), combined)))
            : new CombineResult.BadShares([.. bad.Select(participant => Committee.ValidatorAt(participant - 1))]);
    }

    public abstract bool VerifyCombined(ReadOnlySpan<byte> statement, Signature combined);

    private protected int ParticipantOf(ReplicaId replica) => Committee.PositionOf(replica) + 1;

    private protected abstract HashedMessage Hash(ReadOnlySpan<byte> statement);

    /// <summary>Encodes a certificate from a quorum of signers, in any order, and their 48-byte combined signature.</summary>
    private protected abstract byte[] CertificateOf(IEnumerable<ReplicaId> signers, byte[] combined);

    private ThresholdShare ShareOf(SignatureShare share) => new(ParticipantOf(share.Signer), share.Signature.Bytes);
}
