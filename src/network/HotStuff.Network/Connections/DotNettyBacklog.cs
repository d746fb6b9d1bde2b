using Akka.Remote.Transport;
using DotNetty.Transport.Channels;

namespace HotStuff.Network;

/// <summary>The unsent bytes of a DotNetty connection. Akka.Remote neither limits nor reports them, so this asks its channel.</summary>
internal sealed class DotNettyBacklog(IChannel channel)
{
    public long Bytes => channel.Unsafe.OutboundBuffer?.TotalPendingWriteBytes() ?? 0;

    /// <summary>Null for a connection of another transport.</summary>
    public static DotNettyBacklog? Of(AssociationHandle connection) =>
        DotNettySocket.ChannelOf(connection) is { } found ? new DotNettyBacklog(found) : null;
}
