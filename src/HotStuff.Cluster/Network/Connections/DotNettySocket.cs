using System.Net;
using System.Net.Sockets;
using System.Reflection;
using Akka.Actor;
using Akka.Remote.Transport;
using DotNetty.Transport.Channels;
using DotNetty.Transport.Channels.Sockets;
using AkkaTransport = Akka.Remote.Transport.Transport;

namespace HotStuff.Network;

/// <summary>Gives DotNetty's connections the name lookups and socket setup of all others. Akka.Remote has no settings for them.</summary>
internal sealed class DotNettySocket : ChannelHandlerAdapter, IReadCounter
{
    private const BindingFlags Hidden = BindingFlags.Instance | BindingFlags.NonPublic;

    private int _reads;

    public int Reads => Volatile.Read(ref _reads);

    /// <summary>Null for a connection of another transport.</summary>
    public static IChannel? ChannelOf(AssociationHandle connection) =>
        connection.GetType().GetField("_channel", Hidden)?.GetValue(connection) as IChannel;

    public static Socket? SocketOf(IChannel channel) =>
        channel is AbstractSocketChannel ? typeof(AbstractSocketChannel).GetField("Socket", Hidden)?.GetValue(channel) as Socket : null;

    /// <summary>Sets up the connection's socket. Null for a connection of another transport.</summary>
    public static DotNettySocket? Attach(AssociationHandle connection)
    {
        if (ChannelOf(connection) is not AbstractSocketChannel channel)
            return null;
        if (SocketOf(channel) is { } socket)
            TcpSetup.Apply(socket);
        var attached = new DotNettySocket();
        channel.Pipeline.AddFirst(attached);
        return attached;
    }

    /// <summary>Replaces a host name by the address that DotNetty would choose. Other transports keep the name.</summary>
    public static async Task<Address> ResolveAsync(AkkaTransport transport, Address peer, TimeProvider time)
    {
        // DotNetty's own TLS checks the certificate against the name.
        if (transport.GetType().Namespace != "Akka.Remote.Transport.DotNetty" || transport.Config.GetBoolean("enable-ssl")
            || IPAddress.TryParse(peer.Host, out _))
        {
            return peer;
        }

        try
        {
            using var timeout = new CancellationTokenSource(transport.Config.GetTimeSpan("connection-timeout") / 2, time);
            var all = await HostAddresses.ResolveAsync(peer.Host, timeout.Token);
            var family = transport.Config.GetBoolean("dns-use-ipv6") ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
            return peer.WithHost(HostNames.InAddress($"{Array.FindLast(all, address => address.AddressFamily == family) ?? all[0]}"));
        }
        catch (Exception exception) when (exception is SocketException or OperationCanceledException)
        {
            throw new InvalidAssociationException($"{peer.Host}:{peer.Port} cannot be reached: {exception.Message}", exception);
        }
    }

    public override void ChannelRead(IChannelHandlerContext context, object message)
    {
        Interlocked.Increment(ref _reads);
        context.FireChannelRead(message);
    }
}
