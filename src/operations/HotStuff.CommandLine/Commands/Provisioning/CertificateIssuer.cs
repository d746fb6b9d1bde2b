using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>A cluster's certificate authority for HTTPS and operator commands.</summary>
/// <remarks>Node certificates are server-only, because any client certificate authorizes operator commands.</remarks>
internal sealed class CertificateIssuer : IDisposable
{
    public const int MaxDays = 3650;

    private const int OwnDays = 2 * MaxDays;
    private const int MaxCommonName = 64;
    private const int MaxFileBytes = 64 * 1024;
    private const int SerialBytes = 16;
    private const string ForServers = "1.3.6.1.5.5.7.3.1";
    private const string ForClients = "1.3.6.1.5.5.7.3.2";

    // Backdating tolerates clock skew.
    private static readonly TimeSpan Earlier = TimeSpan.FromDays(1);

    private readonly X509Certificate2 _certificate;

    private CertificateIssuer(X509Certificate2 certificate) => _certificate = certificate;

    /// <summary>The certificate that callers trust, in PEM.</summary>
    public string Certificate => $"{_certificate.ExportCertificatePem()}\n";

    public static CertificateIssuer Create(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = RequestOf(name, key, X509KeyUsageFlags.KeyCertSign);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0));
        var now = TimeProvider.System.GetUtcNow();
        return new CertificateIssuer(request.CreateSelfSigned(now - Earlier, now.AddDays(OwnDays)));
    }

    /// <exception cref="ConfigurationProblemException">The file is unreadable, malformed or readable by others.</exception>
    public static CertificateIssuer Load(string file)
    {
        var text = PemFile.Read(file, MaxFileBytes, isSecret: true);
        try
        {
            return new CertificateIssuer(X509Certificate2.CreateFromPem(text, text));
        }
        catch (Exception exception) when (exception is CryptographicException or ArgumentException)
        {
            throw new ConfigurationProblemException(
                $"{file} is not a certificate with its private key in PEM: {exception.Message}", exception);
        }
    }

    public void Save(string file)
    {
        using var key = _certificate.GetECDsaPrivateKey()!;
        TextFiles.CreateSecret(file, $"{Certificate}{key.ExportPkcs8PrivateKeyPem()}\n");
    }

    public IssuedCertificate ForNode(string host, int days)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var name in (string[])[.. new HashSet<string>([host, "localhost", "127.0.0.1", "::1"], StringComparer.OrdinalIgnoreCase)])
        {
            if (IPAddress.TryParse(name, out var address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(name);
        }

        return Issue(host, ForServers, days, names.Build());
    }

    public IssuedCertificate ForOperator(string name, int days) => Issue(name, ForClients, days);

    /// <summary>Whether this authority signed the certificate, which may have expired.</summary>
    public bool HasIssued(X509Certificate2 certificate)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy = new X509ChainPolicy
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid,
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { _certificate },
        };
        return chain.Build(certificate);
    }

    /// <summary>Returns a certificate with the same key, names and uses, in PEM.</summary>
    public string Renew(X509Certificate2 certificate, int days)
    {
        var request = new CertificateRequest(certificate.SubjectName, certificate.PublicKey, HashAlgorithmName.SHA256);
        foreach (var extension in certificate.Extensions)
            request.CertificateExtensions.Add(extension);
        return Sign(request, days);
    }

    /// <inheritdoc/>
    public void Dispose() => _certificate.Dispose();

    private static CertificateRequest RequestOf(string name, ECDsa key, X509KeyUsageFlags use)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(name.Length > MaxCommonName ? name[..MaxCommonName] : name);
        var request = new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509KeyUsageExtension(use, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }

    private IssuedCertificate Issue(string name, string use, int days, params X509Extension[] extensions)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = RequestOf(name, key, X509KeyUsageFlags.DigitalSignature);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(use)], critical: false));
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForEndEntity());
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
            _certificate, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        foreach (var extension in extensions)
            request.CertificateExtensions.Add(extension);
        return new IssuedCertificate(Sign(request, days), $"{key.ExportPkcs8PrivateKeyPem()}\n");
    }

    private string Sign(CertificateRequest request, int days)
    {
        var now = TimeProvider.System.GetUtcNow();
        var (begin, end) = (new DateTimeOffset(_certificate.NotBefore), new DateTimeOffset(_certificate.NotAfter));
        var expiry = now.AddDays(days);
        if (expiry > end)
            throw new ProblemException(
                $"the certificate authority expires on {end:yyyy-MM-dd}: choose fewer --days, or create a new authority");
        var serial = RandomNumberGenerator.GetBytes(SerialBytes);
        using var certificate = request.Create(_certificate, now - Earlier < begin ? begin : now - Earlier, expiry, serial);
        return $"{certificate.ExportCertificatePem()}\n";
    }
}

/// <summary>A certificate and its private key, both in PEM.</summary>
internal sealed record IssuedCertificate(string Certificate, string Key)
{
    public void Save(string path)
    {
        TextFiles.CreateSecret($"{path}.key", Key);
        TextFiles.Create($"{path}.pem", Certificate);
    }
}
