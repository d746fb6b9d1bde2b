using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>A validator's signed request to drop a draft of the next epoch. Replicas do so when f+1 validators have asked.</summary>
/// <remarks>Encoding, big-endian: replica (4), digest of the draft (32), signature (64).</remarks>
internal sealed record Withdrawal(ReplicaId Replica, Digest Draft, Signature Signature)
{
    private const int Header = 4 + Digest.Size;

    public static Withdrawal Create(IReplicaSigner signer, NextEpoch next) => new(
        signer.Replica,
        next.Digest,
        signer.Sign(SignedBytes.Withdrawal(next.Configuration.ChainId, next.Configuration.Epoch, next.Digest)));

    /// <summary>Decodes untrusted bytes; null unless a current validator has signed them for the next epoch.</summary>
    public static Withdrawal? TryVerify(ReadOnlyMemory<byte> encoded, EpochConfiguration current)
    {
        if (encoded.Length != Header + Ed25519PublicKeys.SignatureSize)
            return null;
        var reader = new CanonicalReader(encoded.Span);
        var (replica, draft, signature) = (new ReplicaId(reader.Int32()), reader.Digest(), new Signature(encoded[Header..]));
        return current.Identities.Verify(replica, SignedBytes.Withdrawal(current.ChainId, current.Epoch.Next, draft), signature)
            ? new Withdrawal(replica, draft, signature)
            : null;
    }

    public byte[] Encode()
    {
        var header = new byte[Header];
        var writer = new CanonicalWriter(header);
        writer.Int32(Replica.Index);
        writer.Digest(Draft);
        return [.. header, .. Signature.Bytes.Span];
    }
}
