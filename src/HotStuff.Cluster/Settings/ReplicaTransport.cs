using System.ComponentModel;

namespace HotStuff.Cluster;

/// <summary>The transport between replicas. Both use the same wire format.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ReplicaTransport
{
    /// <summary><see cref="SocketTransport"/>.</summary>
    Sockets,

    /// <summary>Akka.Remote's own.</summary>
    DotNetty,
}
