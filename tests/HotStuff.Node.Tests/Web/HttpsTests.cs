using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Cluster;
using HotStuff.Transport;

namespace HotStuff.Web.Tests;

/// <summary>The port with a certificate.</summary>
[Trait("Run", "long")]
public sealed class HttpsTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("hotstuff-https-");

    public void Dispose() => _directory.Delete(recursive: true);

    [PlatformFact(Needs.Ecdsa)]
    public async Task With_a_certificate_the_port_speaks_https_and_nothing_else()
    {
        var (certificate, key, thumbprint) = WriteCertificate();
        await using var node = SampleNode.Create();
        await using var server = await StartAsync(node, certificate, key);
        using var client = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = { RemoteCertificateValidationCallback = (_, shown, _, _) => shown!.GetCertHashString() == thumbprint },
        });

        using var answer = await client.GetAsync(new Uri(server.Address, "/healthz"));
        var plain = new UriBuilder(server.Address) { Scheme = Uri.UriSchemeHttp, Path = "/healthz" }.Uri;

        Assert.Equal((Uri.UriSchemeHttps, HttpStatusCode.OK), (server.Address.Scheme, answer.StatusCode));
        await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync(plain));
        Assert.InRange(node.Expiries[Expiring.HttpCertificate](), DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(2));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_certificate_without_its_key_is_refused()
    {
        var (certificate, key, _) = WriteCertificate();
        await using var node = SampleNode.Create();
        Assert.Equal(
            "hotstuff.http.certificate-key-file is empty; allowed: both or none",
            (await Assert.ThrowsAsync<SettingsException>(() => StartAsync(node, certificate, null))).Message);
        Assert.Equal(
            "hotstuff.http.certificate-file is empty; allowed: both or none",
            (await Assert.ThrowsAsync<SettingsException>(() => StartAsync(node, null, key))).Message);
    }

    private static async Task<WebServer> StartAsync(FakeNode node, string? certificate, string? key)
    {
        var settings = new HttpSettings(Enabled: true, "127.0.0.1", Port: 0, Gateway: false, TokenFile: null)
        {
            CertificateFile = certificate,
            CertificateKeyFile = key
        };
        var files = HttpFiles.Load(settings);
        return await WebServer.StartAsync(settings, files, node, PeerPorts.Next(), null, TimeProvider.System);
    }

    private (string Certificate, string Key, string Thumbprint) WriteCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var own = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var (certificateFile, keyFile) = (Path.Combine(_directory.FullName, "node.pem"), Path.Combine(_directory.FullName, "node.key"));
        File.WriteAllText(certificateFile, own.ExportCertificatePem());
        File.WriteAllText(keyFile, key.ExportPkcs8PrivateKeyPem());
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(keyFile, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return (certificateFile, keyFile, own.Thumbprint);
    }
}
