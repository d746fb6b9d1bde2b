using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace HotStuff.Transport;

/// <summary>A certificate with its chain, and its private key, in two PEM files. It expires with the first of its chain.</summary>
internal sealed class CertificateFile : CredentialFile<SslStreamCertificateContext>, IDisposable
{
    private const int MaxFileBytes = 1024 * 1024;

    private CertificateFile(string certificateFile, string keyFile, TimeProvider time)
        : base("certificate", certificateFile, keyFile, () => Read(certificateFile, keyFile), time)
    {
    }

    /// <summary>Reads both files. The key file must be readable only by its owner.</summary>
    /// <exception cref="ConfigurationProblemException">A file is unreadable or invalid.</exception>
    public static CertificateFile Load(string certificateFile, string keyFile, TimeProvider? time = null) =>
        new(certificateFile, keyFile, time ?? TimeProvider.System);

    public void Dispose() => InUse.TargetCertificate.Dispose();

    private static Loaded<SslStreamCertificateContext> Read(string certificateFile, string keyFile)
    {
        var certificates = PemFile.Read(certificateFile, MaxFileBytes, isSecret: false);
        var key = PemFile.Read(keyFile, MaxFileBytes, isSecret: true);
        var (own, further) = new PemPair(certificateFile, certificates, keyFile, key).Import();
        // Offline mode prevents .NET from downloading the issuer's certificate.
        var context = SslStreamCertificateContext.Create(own, further, offline: true);
        return new(context, further.Prepend(own).Select(Validity.Of).MinBy(days => days.Until));
    }
}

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
                $"{KeyFile}: the key is damaged, or does not match the first certificate in {CertificateFile}; "
                + "use the key with which that certificate was requested, and put the node's own certificate first",
                problem);
        }
    }

    private string? WhyNoCertificate() =>
        WhyNoPem(Certificates, "x509") ?? (Has(Certificates, "CERTIFICATE") ? null
            : "the file has no certificate, which begins with -----BEGIN CERTIFICATE-----");

    private string? WhyNoKey() =>
        WhyNoPem(Key, "pkey")
        ?? (Key.Contains("ENCRYPTED", StringComparison.Ordinal)
            ? "the key is encrypted with a passphrase, which a node cannot prompt for; remove the passphrase: "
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
