using Akka.Actor;
using HotStuff.Cluster.Clients;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <content>The bridge from the listener's threads to the actor.</content>
public sealed partial class GatewayActor
{
    /// <summary>Turns listener callbacks into actor messages.</summary>
    public sealed class Handler(IActorRef gateway) : IClientHandler
    {
        /// <inheritdoc/>
        void IClientHandler.Connected(ClientConnection connection) => gateway.Tell(new Connected(connection, connection.ClientId));

        /// <inheritdoc/>
        void IClientHandler.Submitted(ClientConnection connection, CommandSegment segment) =>
            gateway.Tell(new Submitted(connection, segment));

        /// <inheritdoc/>
        void IClientHandler.Queried(ClientConnection connection, long id, ReadOnlyMemory<byte> query) =>
            gateway.Tell(new Queried(connection, id, query, Height.Genesis));

        /// <inheritdoc/>
        void IClientHandler.Queried(ClientConnection connection, long id, ReadOnlyMemory<byte> query, Height atLeast) =>
            gateway.Tell(new Queried(connection, id, query, atLeast));

        /// <inheritdoc/>
        void IClientHandler.ProofAsked(ClientConnection connection, long id, ReadOnlyMemory<byte> key, int checkpoints) =>
            gateway.Tell(new ProofAsked(connection, id, key, checkpoints));

        /// <inheritdoc/>
        void IClientHandler.StatusAsked(ClientConnection connection, long id, bool includeDigest, bool includeEvidence) =>
            gateway.Tell(new StatusAsked(connection, id, includeDigest, includeEvidence));

        /// <inheritdoc/>
        void IClientHandler.Disconnected(ClientConnection connection, ClientDisconnect reason) =>
            gateway.Tell(new Disconnected(connection, connection.ClientId));
    }

    // Carries the client id, because the connection may change sessions before the actor handles this.
    private sealed record Connected(ClientConnection Connection, ClientId Client);

    private sealed record Submitted(ClientConnection Connection, CommandSegment Segment);

    private sealed record Queried(ClientConnection Connection, long Id, ReadOnlyMemory<byte> Query, Height AtLeast);

    private sealed record ProofAsked(ClientConnection Connection, long Id, ReadOnlyMemory<byte> Key, int Checkpoints);

    private sealed record StatusAsked(ClientConnection Connection, long Id, bool IncludeDigest, bool IncludeEvidence);

    private sealed record Disconnected(ClientConnection Connection, ClientId Client);
}
