using System.Formats.Asn1;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Consensus;

namespace HotStuff.Transport;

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

    public static X509Certificate2 Create(IReplicaSigner signer, ChainId chain, DateTimeOffset now, ManagementSecret? secret = null) =>
        SelfMadeCertificate.Create($"{signer.Replica}", now, (expiry, key) => secret is null
            ? [Sign(signer, chain, expiry, key)]
            : [Sign(signer, chain, expiry, key), secret.Prove(expiry, key)]);

    /// <summary>Parses an untrusted certificate without verifying it; null if it has no well-formed replica extension.</summary>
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

/// <summary>Self-signed certificates with ephemeral keys. Extensions authenticate their creator.</summary>
internal static class SelfMadeCertificate
{
    /// <summary>Validity period. Renewal comes much earlier; the margin covers clock skew.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(30);

    /// <summary>Creates a certificate. <paramref name="prove"/> builds the extensions from the expiry and public key digest.</summary>
    public static X509Certificate2 Create(string name, DateTimeOffset now, Func<DateTimeOffset, Digest, IEnumerable<X509Extension>> prove)
    {
        var expiry = DateTimeOffset.FromUnixTimeSeconds((now + Lifetime).ToUnixTimeSeconds());
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        foreach (var extension in prove(expiry, Digest.Of(key.ExportSubjectPublicKeyInfo())))
            request.CertificateExtensions.Add(extension);
        using var certificate = request.CreateSelfSigned(now - Lifetime, expiry);
        // Schannel cannot use in-memory keys. On Windows, loading writes the key to the user's key store.
        return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
    }

    /// <summary>Converts a UUID to an OID under 2.25, which needs no registration (ITU-T X.667).</summary>
    public static string ExtensionId(string uuid) =>
        $"2.25.{new BigInteger(new Guid(uuid).ToByteArray(bigEndian: true), isUnsigned: true, isBigEndian: true)}";

    public static byte[]? Find(X509Certificate2 certificate, string extension, int length) =>
        certificate.Extensions.FirstOrDefault(one => one.Oid?.Value == extension)?.RawData is { } bytes && bytes.Length == length
            ? bytes
            : null;

    public static Digest KeyOf(X509Certificate2 certificate) => Digest.Of(certificate.PublicKey.ExportSubjectPublicKeyInfo());

    public static DateTimeOffset ExpiryOf(X509Certificate2 certificate) => new(certificate.NotAfter.ToUniversalTime());
}
