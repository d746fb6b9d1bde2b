using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// Unverified claims of a replica's self-signed TLS certificate. The identity key signs its ephemeral TLS key, so trust comes from the
/// genesis file or epoch instead of a certificate authority.
/// </summary>
/// <remarks>
/// An extension holds the signature over <see cref="SignedBytes.Certificate"/>, as in libp2p (specs/tls/tls.md): version (1 byte, 1), chain
/// (32), replica (4), signature (64).
/// </remarks>
internal sealed record ReplicaCertificate(ChainId Chain, ReplicaId Replica, DateTimeOffset Expiry, Digest PublicKey, Signature Signature)
{
    private const byte Version = 1;
    private const int SignatureSize = 64;
    private const int ExtensionSize = 1 + Digest.Size + 4 + SignatureSize;

    private static readonly string ExtensionId = SelfMadeCertificate.ExtensionId("5d3c1c0e-7f0b-4b1e-9a53-6f0f2b9c7a41");

    public byte[] Statement => SignedBytes.Certificate(Chain, Replica, Expiry.ToUnixTimeSeconds(), PublicKey);

    public static X509Certificate2 Create(IReplicaSigner signer, ChainId chain, DateTimeOffset now, MemberSecret? secret = null) =>
        SelfMadeCertificate.Create($"{signer.Replica}", now, (expiry, key) => secret is null
            ? [Sign(signer, chain, expiry, key)]
            : [Sign(signer, chain, expiry, key), secret.Prove(expiry, key)]);

    /// <summary>Parses an untrusted certificate without verifying it; null without a well-formed replica extension.</summary>
    public static ReplicaCertificate? TryRead(X509Certificate2 certificate)
    {
        try
        {
            if (SelfMadeCertificate.Find(certificate, ExtensionId, ExtensionSize) is not { } own)
                return null;
            var reader = new CanonicalReader(own);
            var version = reader.Byte();
            var chain = new ChainId(reader.Digest());
            var replica = new ReplicaId(reader.Int32());
            var signature = new Signature(reader.Take(SignatureSize).ToArray());
            return version == Version && replica.Index >= 0
                ? new ReplicaCertificate(
                    chain, replica, SelfMadeCertificate.ExpiryOf(certificate), SelfMadeCertificate.KeyOf(certificate), signature)
                : null;
        }
        catch (Exception exception) when (exception is CryptographicException or AsnContentException)
        {
            return null;
        }
    }

    private static X509Extension Sign(IReplicaSigner signer, ChainId chain, DateTimeOffset expiry, Digest key)
    {
        var signature = signer.Sign(SignedBytes.Certificate(chain, signer.Replica, expiry.ToUnixTimeSeconds(), key));
        var extension = new byte[ExtensionSize];
        var writer = new CanonicalWriter(extension);
        writer.Byte(Version);
        writer.Digest(chain.Hash);
        writer.Int32(signer.Replica.Index);
        writer.Bytes(signature.Bytes.Span);
        return new X509Extension(ExtensionId, extension, critical: false);
    }
}
