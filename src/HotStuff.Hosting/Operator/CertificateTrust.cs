using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Transport;

namespace HotStuff.Operator;

/// <summary>Checks certificates against authorities that need not be roots. <see cref="X509Chain"/> trusts only self-signed ones.</summary>
internal static class CertificateTrust
{
    private const string Pss = "1.2.840.113549.1.1.10";
    private const X509ChainStatusFlags NoTrustedRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    private static readonly HashAlgorithmName[] Hashes = [HashAlgorithmName.SHA256, HashAlgorithmName.SHA384, HashAlgorithmName.SHA512];

    /// <summary>Why a peer's certificate is rejected, given the result of the standard checks; null if it is accepted.</summary>
    public static string? WhyRejected(X509Chain? chain, SslPolicyErrors errors, X509Certificate2Collection trusted, DateTimeOffset now)
    {
        if (errors == SslPolicyErrors.None)
            return null;
        if (chain is null || errors != SslPolicyErrors.RemoteCertificateChainErrors)
            return $"the certificate is invalid ({errors})";
        var status = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, (all, one) => all | one.Status);
        if ((status & ~NoTrustedRoot) != X509ChainStatusFlags.NoError)
            return $"the certificate is invalid ({status & ~NoTrustedRoot})";

        // Platforms differ in which signatures and dates of an incomplete chain they check.
        var path = chain.ChainElements.Select(element => element.Certificate).ToArray();
        return path.Zip(path.Skip(1), (certificate, issuer) => (certificate, issuer))
            .TakeWhile(link => HasSigned(link.issuer, link.certificate) && Validity.Of(link.issuer).Contains(now))
            .Any(link => trusted.Any(one => AreSame(one, link.issuer)))
                ? null
                : $"no trusted authority that is valid now has issued the certificate ({status})"
                    + (Array.Exists(path, one => one.SignatureAlgorithm.Value == Pss) ? "; RSA-PSS needs a salt as long as its hash" : "");
    }

    /// <summary>Compares all bytes, unlike <see cref="X509Certificate.Equals(X509Certificate)"/>.</summary>
    public static bool AreSame(X509Certificate2 one, X509Certificate2 other) =>
        one.RawDataMemory.Span.SequenceEqual(other.RawDataMemory.Span);

    /// <summary>Whether the certificate has the issuer's name and its RSA or ECDSA signature. Either may have expired.</summary>
    public static bool HasSigned(X509Certificate2 issuer, X509Certificate2 certificate)
    {
        try
        {
            // RFC 5280, 4.1: the signed content, the algorithm and the signature.
            var fields = new AsnReader(certificate.RawDataMemory, AsnEncodingRules.DER).ReadSequence();
            var content = fields.ReadEncodedValue().ToArray();
            _ = fields.ReadEncodedValue();
            var signature = fields.ReadBitString(out _);
            using var rsa = issuer.GetRSAPublicKey();
            using var ecdsa = issuer.GetECDsaPublicKey();
            return certificate.Issuer == issuer.Subject && Array.Exists(Hashes, hash =>
                ecdsa?.VerifyData(content, signature, hash, DSASignatureFormat.Rfc3279DerSequence) == true
                || rsa?.VerifyData(content, signature, hash, RSASignaturePadding.Pkcs1) == true
                || rsa?.VerifyData(content, signature, hash, RSASignaturePadding.Pss) == true);
        }
        catch (Exception problem) when (problem is AsnContentException or CryptographicException or NotSupportedException)
        {
            return false;
        }
    }
}
