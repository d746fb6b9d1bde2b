using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Crypto;
using HotStuff.Operator;

namespace HotStuff.CommandLine;

/// <summary>A certificate authority for HTTPS and operator commands: a generated one, or a company's root or intermediate.</summary>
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
    private const string NameConstraints = "2.5.29.30";

    // Backdating tolerates clock skew.
    private static readonly TimeSpan Earlier = TimeSpan.FromDays(1);

    private readonly X509Certificate2 _certificate;

    // This authority, and those above it that its file has.
    private readonly X509Certificate2[] _chain;

    private CertificateIssuer(params X509Certificate2[] chain) => (_certificate, _chain) = (chain[0], chain);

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
        CertificateIssuer issuer;
        try
        {
            var all = new X509Certificate2Collection();
            all.ImportFromPem(text);
            issuer = new CertificateIssuer([X509Certificate2.CreateFromPem(text, text), .. all.Skip(1)]);
        }
        catch (Exception exception) when (exception is CryptographicException or ArgumentException)
        {
            throw new ConfigurationProblemException(
                $"{file} is not a certificate with its private key in PEM; allowed: the authority's certificate, then any above it, "
                + $"and its RSA or ECDSA key without a passphrase ({exception.Message})",
                exception);
        }

        var extensions = issuer._certificate.Extensions;
        if (extensions.OfType<X509BasicConstraintsExtension>().Any(one => one.CertificateAuthority)
            && extensions.OfType<X509KeyUsageExtension>().All(one => one.KeyUsages.HasFlag(X509KeyUsageFlags.KeyCertSign)))
        {
            return issuer;
        }

        issuer.Dispose();
        throw new ConfigurationProblemException($"{file}: the certificate may not issue others; allowed: one with CA:TRUE and keyCertSign");
    }

    public void Save(string file)
    {
        using var key = _certificate.GetECDsaPrivateKey()!;
        TextFiles.CreateSecret(file, $"{Certificate}{key.ExportPkcs8PrivateKeyPem()}\n");
    }

    public IssuedCertificate ForNode(string host, int days)
    {
        var names = new SubjectAlternativeNameBuilder();
        // One name outside an authority's constraints would invalidate the whole certificate.
        string[] local = Array.Exists(_chain, one => one.Extensions[NameConstraints] is not null) ? [] : ["localhost", "127.0.0.1", "::1"];
        foreach (var name in local.Prepend(host).Distinct(StringComparer.OrdinalIgnoreCase))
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
    public bool HasIssued(X509Certificate2 certificate) => CertificateTrust.HasSigned(_certificate, certificate);

    /// <summary>Returns a certificate with the same key, names and uses, and its intermediate authorities, in PEM.</summary>
    public string Renew(X509Certificate2 certificate, IEnumerable<X509Certificate2> formerChain, int days)
    {
        var request = new CertificateRequest(certificate.SubjectName, certificate.PublicKey, HashAlgorithmName.SHA256);
        foreach (var extension in certificate.Extensions.Where(one => one is not X509AuthorityKeyIdentifierExtension))
            request.CertificateExtensions.Add(extension);
        return Sign(request, days, formerChain);
    }

    public void Dispose() => Array.ForEach(_chain, one => one.Dispose());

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
        foreach (var extension in extensions)
            request.CertificateExtensions.Add(extension);
        return new IssuedCertificate(Sign(request, days, formerChain: []), $"{key.ExportPkcs8PrivateKeyPem()}\n");
    }

    private string Sign(CertificateRequest request, int days, IEnumerable<X509Certificate2> formerChain)
    {
        var now = TimeProvider.System.GetUtcNow();
        var (begin, end) = (new DateTimeOffset(_certificate.NotBefore), _chain.Min(one => new DateTimeOffset(one.NotAfter)));
        var expiry = now.AddDays(days);
        if (expiry > end)
            throw new ProblemException(
                $"the certificate authority expires on {end:yyyy-MM-dd}: choose fewer --days, or create a new authority");
        if (now < begin)
            throw new ProblemException($"the certificate authority is not valid before {begin:yyyy-MM-dd HH:mm}, or the clock is wrong");
        if (_certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault() is { } identifier)
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(identifier));

        using var rsa = _certificate.GetRSAPrivateKey();
        using var ecdsa = _certificate.GetECDsaPrivateKey();
        var signer = rsa is not null ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
            : ecdsa is not null ? X509SignatureGenerator.CreateForECDsa(ecdsa)
            : throw new ProblemException("the key of the certificate authority has an unsupported type; allowed: RSA or ECDSA");
        var (from, serial) = (now - Earlier < begin ? begin : now - Earlier, RandomNumberGenerator.GetBytes(SerialBytes));
        using var certificate = request.Create(_certificate.SubjectName, signer, from, expiry, serial);
        RequirePermitted(certificate);
        // A peer that trusts only the root needs the authorities in between.
        var intermediates = _chain.UnionBy(formerChain, one => one.Subject, StringComparer.Ordinal).Where(one => one.Subject != one.Issuer);
        return string.Concat(intermediates.Prepend(certificate).Select(one => $"{one.ExportCertificatePem()}\n"));
    }

    private void RequirePermitted(X509Certificate2 certificate)
    {
        const X509ChainStatusFlags Violations = X509ChainStatusFlags.HasNotPermittedNameConstraint
            | X509ChainStatusFlags.HasExcludedNameConstraint | X509ChainStatusFlags.InvalidNameConstraints
            | X509ChainStatusFlags.InvalidBasicConstraints | X509ChainStatusFlags.NotValidForUsage;
        using var chain = new X509Chain();
        chain.ChainPolicy = new X509ChainPolicy
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            TrustMode = X509ChainTrustMode.CustomRootTrust,
        };
        chain.ChainPolicy.CustomTrustStore.AddRange(_chain);
        foreach (var use in certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().FirstOrDefault()?.EnhancedKeyUsages ?? [])
            chain.ChainPolicy.ApplicationPolicy.Add(use);
        chain.Build(certificate);
        var status = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, (all, one) => all | one.Status) & Violations;
        if (status != X509ChainStatusFlags.NoError)
            throw new ProblemException($"the constraints of the certificate authority do not permit {certificate.Subject} ({status})");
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
