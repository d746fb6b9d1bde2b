using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace PrivateValues;

/// <summary>
/// HTTPS between members, with certificates on both sides. The chain vouches for their fingerprints, so each start creates a new
/// certificate, and there is no key file to protect or renew.
/// </summary>
public sealed class PeerTls : IDisposable
{
    private readonly X509Certificate2 _certificate = CreateCertificate();

    public string Fingerprint => FingerprintOf(_certificate);

    public static string FingerprintOf(X509Certificate? certificate) =>
        Convert.ToHexStringLower(certificate?.GetCertHash(HashAlgorithmName.SHA256) ?? []);

    /// <summary>Creates a web server that has none of the application's routes.</summary>
    public WebApplication CreateServer(IPEndPoint address, Func<string, bool> isKnownFingerprint, RequestDelegate respond)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrel(kestrel =>
        {
            kestrel.Limits.MaxConcurrentConnections = 1000;
            kestrel.Limits.MaxRequestBodySize = 0;
            kestrel.Limits.KeepAliveTimeout = kestrel.Limits.RequestHeadersTimeout = TimeSpan.FromSeconds(10);
            kestrel.Listen(address, listener =>
            {
                listener.Protocols = HttpProtocols.Http1;
                listener.UseHttps(_certificate, https =>
                {
                    https.ClientCertificateMode = ClientCertificateMode.RequireCertificate;
                    https.ClientCertificateValidation = (certificate, _, _) => isKnownFingerprint(FingerprintOf(certificate));
                    https.OnAuthenticate = (_, tls) => tls.CertificateChainPolicy = OfflinePolicy();
                });
            });
        });
        var server = builder.Build();
        server.Run(respond);
        return server;
    }

    /// <summary>Creates a client that talks only to this contact, and rejects responses that are too large for a value.</summary>
    public HttpClient CreateClient(string host, Contact contact)
    {
        var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false, UseCookies = false };
        handler.SslOptions.LocalCertificateSelectionCallback = (_, _, _, _, _) => _certificate;
        handler.SslOptions.RemoteCertificateValidationCallback = (_, server, _, _) => FingerprintOf(server) == contact.Fingerprint;
        handler.SslOptions.CertificateChainPolicy = OfflinePolicy();
        return new HttpClient(handler)
        {
            BaseAddress = new UriBuilder("https", host, contact.Port).Uri,
            MaxResponseContentBufferSize = SaltedValue.SaltBytes + SaltedValue.MaxValueBytes,
        };
    }

    public void Dispose() => _certificate.Dispose();

    // Otherwise .NET could download from addresses that a peer has put into its certificate.
    private static X509ChainPolicy OfflinePolicy() => new()
    {
        DisableCertificateDownloads = true,
        RevocationMode = X509RevocationMode.NoCheck,
        TrustMode = X509ChainTrustMode.CustomRootTrust,
    };

    private static X509Certificate2 CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=private-values", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddYears(10));
        // TLS on Windows cannot use a key unless it was imported.
        return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
    }
}
