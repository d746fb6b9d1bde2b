using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace HotStuff.Transport;

/// <summary>
/// TLS for replica connections, authenticated by <see cref="CertificateCheck"/>. It is version 1.3 if both sides have it, and
/// otherwise 1.2: .NET lacks 1.3 on macOS and before Windows 11 and Server 2022.
/// </summary>
/// <remarks>
/// In both versions, a peer proves that it holds its certificate's key, and nothing relies on a value derived from the TLS session. The
/// attacks that splice TLS 1.2 sessions need resumption or renegotiation (RFC 7627), which are off. TLS 1.2 shows certificates to an
/// eavesdropper, but a replica shows its own to any caller anyway. An attacker cannot downgrade two TLS 1.3 peers (RFC 8446, 4.1.3).
/// </remarks>
internal static class ReplicaTls
{
    /// <summary>Bytes needed to detect TLS.</summary>
    public const int FirstBytes = 3;

    private const SslProtocols Versions = SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>Detects a TLS handshake record of version 3.x. Read as a frame length, these bytes would exceed any first frame.</summary>
    public static bool IsHandshake(ReadOnlySpan<byte> first) => first is [0x16, 0x03, > 0, ..];

    /// <summary>Whether both ends are on this machine, which rules out eavesdropping on the network.</summary>
    public static bool IsOnThisMachine(Socket socket)
    {
        var (local, remote) = ((socket.LocalEndPoint as IPEndPoint)?.Address, (socket.RemoteEndPoint as IPEndPoint)?.Address);
        return remote is not null && (IPAddress.IsLoopback(remote) || remote.Equals(local));
    }

    /// <summary>Starts TLS towards a replica. <paramref name="own"/> is null for a client.</summary>
    /// <exception cref="AuthenticationException">The certificate is rejected, or the TLS versions are incompatible.</exception>
    /// <exception cref="IOException">The connection closed.</exception>
    public static Task<SslStream> ConnectAsync(
        Stream stream, CertificateCheck check, SslStreamCertificateContext? own, CancellationToken cancellation)
    {
        var options = new SslClientAuthenticationOptions
        {
            // Unused: certificates name replicas, not hosts.
            TargetHost = "replica",
            EnabledSslProtocols = Versions,
            ClientCertificateContext = own,
            CertificateChainPolicy = WithoutDownloads(),
            RemoteCertificateValidationCallback = check.Check,
            AllowTlsResume = false,
            AllowRenegotiation = false,
        };
        return SecureAsync(stream, isMutual: own is not null, secured => secured.AuthenticateAsClientAsync(options, cancellation));
    }

    /// <summary>Accepts TLS. A null <paramref name="check"/> admits anonymous callers. Throws like <see cref="ConnectAsync"/>.</summary>
    public static Task<SslStream> AcceptAsync(
        Stream stream, SslStreamCertificateContext own, CertificateCheck? check, CancellationToken cancellation)
    {
        var options = new SslServerAuthenticationOptions
        {
            EnabledSslProtocols = Versions,
            ServerCertificateContext = own,
            ClientCertificateRequired = check is not null,
            CertificateChainPolicy = WithoutDownloads(),
            RemoteCertificateValidationCallback = check is null ? null : check.Check,
            AllowTlsResume = false,
            AllowRenegotiation = false,
        };
        return SecureAsync(stream, isMutual: check is not null, secured => secured.AuthenticateAsServerAsync(options, cancellation));
    }

    private static async Task<SslStream> SecureAsync(Stream stream, bool isMutual, Func<SslStream, Task> authenticate)
    {
        var secured = new SslStream(stream);
        try
        {
            await authenticate(secured);
            if (isMutual && !HasModernCipher(secured))
                throw new AuthenticationException($"the cipher is {secured.NegotiatedCipherSuite}; allowed: ECDHE with GCM or ChaCha20");
            return secured;
        }
        catch
        {
            await secured.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Whether the connection has forward secrecy and authenticated encryption, as all of TLS 1.3 has. This is checked after the handshake,
    /// because Windows does not let a program choose its cipher suites.
    /// </summary>
    private static bool HasModernCipher(SslStream secured) => secured.SslProtocol == SslProtocols.Tls13 || secured.NegotiatedCipherSuite
        is TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
        or TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
        or TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256;

    /// <summary>
    /// Prevents server-side request forgery. By default, before validation, .NET would fetch the issuer from any address that the peer's
    /// certificate names, even one behind the firewall.
    /// </summary>
    private static X509ChainPolicy WithoutDownloads() =>
        new() { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
}
