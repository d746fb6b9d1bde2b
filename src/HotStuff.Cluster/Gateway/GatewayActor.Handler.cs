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
        void IClientHandler.Connected(ClientConnection connection) => gateway.Tell(new Connected(connection, connection.ClientId));

        void IClientHandler.Submitted(ClientConnection connection, CommandSegment segment) =>
            gateway.Tell(new Submitted(connection, segment, IsRetry: false));

        void IClientHandler.Retried(ClientConnection connection, CommandSegment segment) =>
            gateway.Tell(new Submitted(connection, segment, IsRetry: true));

        void IClientHandler.Queried(ClientConnection connection, long id, ReadOnlyMemory<byte> query) =>
            gateway.Tell(new ExecutorActor.Ask(connection, id, query) { Client = connection.ClientId });

        void IClientHandler.Queried(ClientConnection connection, long id, ReadOnlyMemory<byte> query, Height atLeast) =>
            gateway.Tell(new ExecutorActor.Ask(connection, id, query) { Client = connection.ClientId, AtLeast = atLeast });

        void IClientHandler.ProofAsked(ClientConnection connection, long id, ReadOnlyMemory<byte> key, int checkpoints) =>
            gateway.Tell(new ProofActor.Ask(connection, id, key, checkpoints));

        void IClientHandler.StatusAsked(ClientConnection connection, long id, bool includeDigest, bool includeEvidence) =>
            gateway.Tell(new StatusAsked(new StatusInquiry(connection, id, includeDigest, includeEvidence)));

        void IClientHandler.Disconnected(ClientConnection connection, ClientDisconnect reason) =>
            gateway.Tell(new Disconnected(connection, connection.ClientId));
    }

    // Carries the client id, because the connection may change sessions before the actor handles this.
    private sealed record Connected(ClientConnection Connection, ClientId Client);

    private sealed record Submitted(ClientConnection Connection, CommandSegment Segment, bool IsRetry);

    private sealed record Sweep;

    private sealed record StatusAsked(StatusInquiry Inquiry);

    private sealed record Disconnected(ClientConnection Connection, ClientId Client);
}
