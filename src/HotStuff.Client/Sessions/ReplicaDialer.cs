using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>Connects to a replica's client port, with TLS as configured.</summary>
internal sealed class ReplicaDialer(TlsMode mode, Genesis genesis, IIdentityKeys keys, TimeProvider time)
{
    private long? _plainSince;

    /// <summary>Why TLS did not authenticate the peer, as the end of a sentence; null if it did, or without TLS.</summary>
    public string? Doubt { get; private set; }

    /// <summary>Whether the replica refused an unencrypted connection. Later ones use TLS, if allowed.</summary>
    public bool IsTlsRequired { get; set; }

    /// <exception cref="SocketException">The replica is unreachable.</exception>
    /// <exception cref="IOException">The connection ended or was refused.</exception>
    public async Task<Stream> ConnectAsync(Validator validator, CancellationToken cancellation)
    {
        Doubt = null;
        var socket = await DialAsync(validator.Address, cancellation);
        var stream = new NetworkStream(socket, ownsSocket: true);
        if (mode == TlsMode.Off || (mode == TlsMode.Auto && !IsTlsRequired && (ReplicaTls.IsOnThisMachine(socket) || IsPlain)))
            return stream;

        var check = new CertificateCheck(
            genesis.ChainId, validator.Replica, (replica, message, signature) => keys.Verify(replica, message.Span, signature), time);
        try
        {
            var secured = await ReplicaTls.ConnectAsync(stream, check, own: null, cancellation);
            Doubt = check.Problem;
            return secured;
        }
        catch (AuthenticationException exception)
        {
            throw new IOException(check.Problem is { } problem ? $"it {problem}" : ReplicaTls.WhyNot(exception), exception);
        }
        catch (IOException exception) when (mode == TlsMode.Auto && !genesis.Limits.SignedCommands)
        {
            // Replicas of the first release mistake the handshake for an oversized frame.
            _plainSince = time.GetTimestamp();
            throw new IOException("it seems to know no TLS", exception);
        }
    }

    private bool IsPlain => _plainSince is { } since && time.GetElapsedTime(since) < ReplicaTls.PlainPeriod;

    private static async Task<Socket> DialAsync(ReplicaAddress replica, CancellationToken cancellation)
    {
        var (host, port) = (replica.Host, replica.Ports.Client);
        var isAddress = IPAddress.TryParse(host, out var address);
        var socket = isAddress
            ? new Socket(address!.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
            : new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.NoDelay = true;
            await socket.ConnectAsync(isAddress ? new IPEndPoint(address!, port) : new DnsEndPoint(host, port), cancellation);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
