using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace HotStuff.Testing;

/// <summary>A local address that an untrusted certificate names for its issuer. No code may connect to it.</summary>
public sealed class IssuerAddress : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, port: 0);

    /// <summary>Starts listening at the address.</summary>
    public IssuerAddress() => _listener.Start();

    /// <summary>Whether a connection has arrived.</summary>
    public bool WasAsked => _listener.Pending();

    /// <summary>A certificate of an unknown issuer, with its private key.</summary>
    public X509Certificate2 CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=stranger", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension(null, [$"http://{_listener.LocalEndpoint}/issuer.crt"]));
        var issuer = X509SignatureGenerator.CreateForECDsa(key);
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.Create(new X500DistinguishedName("CN=issuer"), issuer, now.AddDays(-1), now.AddDays(1), [1]);
        return certificate.CopyWithPrivateKey(key);
    }

    /// <inheritdoc/>
    public void Dispose() => _listener.Dispose();
}
