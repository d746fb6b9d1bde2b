using System.Net.Sockets;
using System.Security.Authentication;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Client.Sessions;

/// <summary>Connects to a replica's client port, with TLS as configured.</summary>
internal sealed class ReplicaDialer(TlsMode mode, Genesis genesis, IIdentityKeys keys, TimeProvider time, HostRuntime runtime)
{
    /// <summary>Why TLS did not authenticate the peer, phrased to follow "it" in a message; null if it did, or without TLS.</summary>
    public string? Doubt { get; private set; }

    /// <summary>Whether the replica rejected an unencrypted connection. Later ones use TLS, if allowed.</summary>
    public bool IsTlsRequired { get; set; }

    /// <exception cref="SocketException">The replica is unreachable.</exception>
    /// <exception cref="IOException">The connection was closed or rejected.</exception>
    public async Task<Stream> ConnectAsync(Validator validator, CancellationToken cancellation)
    {
        Doubt = null;
        var stream = await runtime.ConnectAsync(validator.Address.Host, validator.Address.Ports.Client, cancellation);
        var isLocal = stream is NetworkStream network && ReplicaTls.IsOnThisMachine(network.Socket);
        if (mode == TlsMode.Off || (mode == TlsMode.Auto && !IsTlsRequired && isLocal))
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
            throw new IOException(check.Problem is { } problem ? $"it {problem}" : exception.GetBaseException().Message, exception);
        }
    }
}
