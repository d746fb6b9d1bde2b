using System.ComponentModel;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Operator;

/// <summary>The certificates of one side of a TLS connection.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CommandSecurity : IDisposable
{
    private const int MaxFileBytes = 1024 * 1024;

    private readonly CertificateFile? _own;
    private readonly X509Certificate2Collection? _trusted;
    private readonly string? _trustedFile;

    private CommandSecurity(CertificateFile? own, X509Certificate2Collection? trusted, string? trustedFile) =>
        (_own, _trusted, _trustedFile) = (own, trusted, trustedFile);

    /// <summary>Whether the peer needs a certificate from a trusted issuer.</summary>
    public bool AsksForCertificate => _trusted is not null;

    internal DateTimeOffset? Expiry => _own?.Expiry;

    /// <summary>Reads PEM files, each optional.</summary>
    /// <param name="certificateFile">This side's certificate.</param>
    /// <param name="keyFile">Its private key, readable only by its owner.</param>
    /// <param name="trustedFile">Issuers, one of which must have signed the peer's certificate.</param>
    /// <exception cref="ConfigurationProblemException">A file is unreadable or invalid.</exception>
    public static CommandSecurity Load(string? certificateFile, string? keyFile, string? trustedFile) => new(
        certificateFile is null || keyFile is null ? null : CertificateFile.Load(certificateFile, keyFile),
        trustedFile is null ? null : ReadTrusted(trustedFile),
        trustedFile);

    internal CertificateFile? OwnFile => _own;

    /// <summary>A one-line problem with this side's certificate or the longest-lived trusted one, or null.</summary>
    internal string? Problem() => _own?.Problem()
        ?? (_trusted?.Select(CertificateValidity.Of).MaxBy(days => days.Until).ProblemAt(TimeProvider.System.GetUtcNow()) is { } problem
            ? $"{_trustedFile}: the trusted certificate {problem}"
            : null);

    /// <inheritdoc/>
    public void Dispose()
    {
        _own?.Dispose();
        foreach (var certificate in _trusted ?? [])
            certificate.Dispose();
    }

    internal async Task<Stream> AsNodeAsync(Stream stream, CancellationToken cancellation)
    {
        var secured = new SslStream(stream);
        await secured.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions
            {
                ServerCertificateContext = _own?.Current,
                ClientCertificateRequired = AsksForCertificate,
                CertificateChainPolicy = Policy(),
                EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            },
            cancellation);
        return secured;
    }

    internal async Task<Stream> AsCallerAsync(Stream stream, string host, CancellationToken cancellation)
    {
        var secured = new SslStream(stream);
        await secured.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = host,
                ClientCertificateContext = _own?.Current,
                CertificateChainPolicy = Policy(),
                EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            },
            cancellation);
        return secured;
    }

    private X509ChainPolicy Policy()
    {
        // No downloads: the peer's certificate could name any URL for its issuer.
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (_trusted is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(_trusted);
        }

        return policy;
    }

    private static X509Certificate2Collection ReadTrusted(string file)
    {
        var trusted = new X509Certificate2Collection();
        try
        {
            trusted.ImportFromPem(PemFile.Read(file, MaxFileBytes, isSecret: false));
        }
        catch (CryptographicException exception)
        {
            throw new ConfigurationProblemException($"{file} has a certificate that cannot be read: {exception.Message}", exception);
        }

        return trusted.Count > 0
            ? trusted
            : throw new ConfigurationProblemException($"{file} has no certificate; allowed: one or more in PEM");
    }
}
