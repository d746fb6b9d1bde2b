using System.Net.Sockets;
using Akka.Actor;
using Akka.Actor.Setup;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Encrypts and authenticates connections.</summary>
internal interface IConnectionSecurity
{
    Task<SecuredConnection> SecureOutboundAsync(Socket socket, Address remote, CancellationToken cancellation);

    Task<SecuredConnection> SecureInboundAsync(Socket socket, NetworkStream stream, CancellationToken cancellation);
}

/// <summary>Result of securing a connection.</summary>
/// <param name="Stream">Null if refused.</param>
/// <param name="Peer">The replica authenticated by certificate, if any.</param>
/// <param name="Refusal">The reason to count.</param>
/// <param name="Problem">Log text to follow the remote address.</param>
internal readonly record struct SecuredConnection(
    Stream? Stream, ReplicaId? Peer = null, TransportRefusal Refusal = default, string? Problem = null)
{
    /// <summary>Whether the remote key is unknown, perhaps from a later epoch. Such a connection gets no commands.</summary>
    public bool IsStranger { get; init; }
}

/// <summary>Enables connection security for a system's <see cref="SocketTransport"/>.</summary>
internal sealed class ConnectionSecuritySetup(IConnectionSecurity security) : Setup
{
    public IConnectionSecurity Security { get; } = security;
}
