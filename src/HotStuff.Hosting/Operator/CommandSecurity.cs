using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Operator;

/// <summary>The certificates of one side of a TLS connection.</summary>
internal sealed class CommandSecurity : IDisposable
{
    private const int MaxFileBytes = 1024 * 1024;

    private readonly CertificateFile? _own;
    private readonly CredentialFile<X509Certificate2Collection>? _trusted;
    private readonly TimeProvider _time;
    private long _reportedMinute;

    internal CommandSecurity(string? certificateFile, string? keyFile, string? trustedFile, TimeProvider time)
    {
        _time = time;
        _own = certificateFile is null || keyFile is null ? null : CertificateFile.Load(certificateFile, keyFile, time);
        _trusted = trustedFile is null ? null
            : new("trusted certificate", trustedFile, keyFile: null, () => ReadTrusted(trustedFile), time);
    }

    /// <summary>Whether the peer needs a certificate from a trusted issuer.</summary>
    public bool AsksForCertificate => _trusted is not null;

    internal IReadOnlyList<(Expiring, ICredential?)> Expirable =>
        [(Expiring.CommandsCertificate, _own), (Expiring.TrustedCertificate, _trusted)];

    /// <summary>Reads PEM files, each optional. Changed files are reloaded.</summary>
    /// <param name="certificateFile">This side's certificate.</param>
    /// <param name="keyFile">Its private key, readable only by its owner.</param>
    /// <param name="trustedFile">Root or intermediate authorities, one of which must have signed the peer's certificate.</param>
    /// <exception cref="ConfigurationProblemException">A file is unreadable or invalid.</exception>
    public static CommandSecurity Load(string? certificateFile, string? keyFile, string? trustedFile) =>
        new(certificateFile, keyFile, trustedFile, TimeProvider.System);

    /// <summary>A one-line problem with this side's certificate or the trusted ones, or null.</summary>
    internal string? Problem() => _own?.Problem() ?? _trusted?.Problem();

    public void Dispose()
    {
        _own?.Dispose();
        foreach (var certificate in _trusted?.InUse ?? [])
            certificate.Dispose();
    }

    /// <summary>Tells <paramref name="rejected"/> why a certificate was rejected, at most once a minute: anybody can cause that.</summary>
    internal Task<Stream> AsNodeAsync(Stream stream, Action<string> rejected, CancellationToken cancellation) => SecureAsync(
        stream,
        secured => secured.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions
            {
                ServerCertificateContext = _own?.Current,
                ClientCertificateRequired = AsksForCertificate,
                CertificateChainPolicy = Policy(),
                EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            },
            cancellation),
        rejected);

    internal Task<Stream> AsCallerAsync(Stream stream, string host, CancellationToken cancellation) => SecureAsync(
        stream,
        secured => secured.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = host,
                AllowRenegotiation = false,
                ClientCertificateContext = _own?.Current,
                CertificateChainPolicy = Policy(),
                EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            },
            cancellation),
        rejected: null);

    private async Task<Stream> SecureAsync(Stream stream, Func<SslStream, Task> handshake, Action<string>? rejected)
    {
        string? reason = null;
        var secured = _trusted is not { } trusted ? new SslStream(stream) : new SslStream(
            stream,
            leaveInnerStreamOpen: false,
            (_, _, chain, errors) => (reason = CertificateTrust.WhyRejected(chain, errors, trusted.InUse, _time.GetUtcNow())) is null);
        try
        {
            await handshake(secured);
            return secured;
        }
        catch (AuthenticationException problem) when (reason is not null)
        {
            var minute = _time.GetUtcNow().UtcTicks / TimeSpan.TicksPerMinute;
            if (Interlocked.Exchange(ref _reportedMinute, minute) != minute)
                rejected?.Invoke(reason);
            throw new AuthenticationException(reason, problem);
        }
    }

    private X509ChainPolicy Policy()
    {
        // No downloads: the peer's certificate could name any URL for its issuer.
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (_trusted is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(_trusted.Current);
        }

        return policy;
    }

    // The longest-lived issuer counts, because an old one stays in the file while it is being replaced.
    private static Loaded<X509Certificate2Collection> ReadTrusted(string file)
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
            ? new(trusted, trusted.Select(Validity.Of).MaxBy(days => days.Until))
            : throw new ConfigurationProblemException($"{file} has no certificate; allowed: one or more in PEM");
    }
}
