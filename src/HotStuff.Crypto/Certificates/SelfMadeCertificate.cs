using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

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
