using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace HotStuff.Crypto;

/// <summary>Paths and PEM texts of a certificate chain and its private key. Each mistake gets a specific message with a remedy.</summary>
internal sealed record PemPair(string CertificateFile, string Certificates, string KeyFile, string Key)
{
    private const string Begin = "-----BEGIN ";

    /// <summary>The certificate with its key, and the rest of its chain.</summary>
    /// <exception cref="ConfigurationProblemException">Certificate or key is missing, or they do not match.</exception>
    public (X509Certificate2 Own, X509Certificate2Collection Further) Import()
    {
        if (WhyNoCertificate() is { } noCertificate)
            throw new ConfigurationProblemException($"{CertificateFile}: {noCertificate}");
        if (WhyNoKey() is { } noKey)
            throw new ConfigurationProblemException($"{KeyFile}: {noKey}");
        var further = new X509Certificate2Collection();
        try
        {
            further.ImportFromPem(Certificates);
            further.RemoveAt(0);
        }
        catch (CryptographicException problem)
        {
            throw new ConfigurationProblemException($"{CertificateFile}: a certificate cannot be read: {problem.Message}", problem);
        }

        try
        {
            using var own = X509Certificate2.CreateFromPem(Certificates, Key);
            // Schannel cannot use in-memory keys. On Windows, loading writes the key to the user's key store.
            return (X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), password: null), further);
        }
        catch (Exception problem) when (problem is CryptographicException or ArgumentException)
        {
            throw new ConfigurationProblemException(
                $"{KeyFile}: the key is not that of the first certificate in {CertificateFile}, or it is damaged; "
                + "name the key with which that certificate was asked for, and let the node's own certificate be the first",
                problem);
        }
    }

    private string? WhyNoCertificate() =>
        WhyNoPem(Certificates, "x509") ?? (Has(Certificates, "CERTIFICATE") ? null
            : "the file has no certificate, which begins with -----BEGIN CERTIFICATE-----");

    private string? WhyNoKey() =>
        WhyNoPem(Key, "pkey")
        ?? (Key.Contains("ENCRYPTED", StringComparison.Ordinal)
            ? "the key is encrypted with a passphrase, which nobody types when a node starts; write it without: "
                + "openssl pkey -in FILE -out NEW-FILE"
            : Has(Key, "PRIVATE KEY") ? null
            : Has(Key, "PUBLIC KEY") ? "the file has the public key; allowed: the private one"
            : "the file has no private key, which begins with -----BEGIN PRIVATE KEY-----");

    /// <summary>Whether any PEM label ends in <paramref name="label"/>.</summary>
    private static bool Has(string file, string label) => file.Contains($"{label}-----", StringComparison.Ordinal);

    private static string? WhyNoPem(string file, string command)
    {
        if (string.IsNullOrWhiteSpace(file))
            return "the file is empty";
        if (file.Contains(Begin, StringComparison.Ordinal))
            return null;
        // All binary formats begin with an ASN.1 sequence. In PKCS #12, version 3 follows.
        if (file[0] != '\x30')
            return $"the file is not PEM, which has a line that begins with {Begin.TrimEnd()}";
        return file.IndexOf("\x02\x01\x03", StringComparison.Ordinal) is > 0 and < 8
            ? "the file is PKCS #12; allowed: PEM, which openssl pkcs12 -in FILE -noenc -out NEW-FILE writes"
            : $"the file is in DER format; allowed: PEM, which openssl {command} -inform DER -in FILE -out NEW-FILE writes";
    }
}
