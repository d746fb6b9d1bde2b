using System.Net.Sockets;
using HotStuff.ClientProtocol;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>Checks with one handshake whether a replica is at an address.</summary>
internal sealed class AddressProbe(ClientOptions options, Validator replica, IIdentityKeys keys)
{
    private readonly ReplicaDialer _dialer = new(options.Tls, options.Genesis, keys, options.TimeProvider, options.Runtime);

    public async Task<bool> FindsReplicaAsync(CancellationToken cancellation)
    {
        using var late = new CancellationTokenSource(ReplicaLink.HandshakeTimeout, options.TimeProvider);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        return await GreetAsync(over.Token) || (_dialer.IsTlsRequired && await GreetAsync(over.Token));
    }

    private async Task<bool> GreetAsync(CancellationToken cancellation)
    {
        var (genesis, sessions) = (options.Genesis, options.Sessions);
        var client = sessions.NewProbeId(options.Runtime);
        FrameConnection? connection = null;
        try
        {
            connection = new FrameConnection(await _dialer.ConnectAsync(replica, cancellation));
            var welcome = await connection.GreetAsync(genesis, client, options.Runtime, cancellation);
            return _dialer.Doubt is null && welcome.Replica == replica.Replica.Index
                && (!sessions.NeedsSignature(FrameType.Welcome) || connection.IsLastFrameSignedBy(replica.Replica, keys, genesis.ChainId));
        }
        catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException or OperationCanceledException)
        {
            _dialer.IsTlsRequired = connection?.Refusal == Refused.Types.Reason.TlsRequired;
            return false;
        }
        finally
        {
            if (connection is not null)
                await connection.DisposeAsync();
        }
    }
}
