using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Tells the crypto actor that a step is certified, so further votes for it need not be verified.</summary>
internal sealed record StepCertified(Step Step);

/// <summary>
/// Asks the crypto actor to verify a compact block together with its batches. The work is charged to the sender's mailbox share.
/// </summary>
internal sealed record VerifyAssembled(AssembledProposal Proposal) : IOwnedTraffic
{
    public TrafficOwner? Owner => new TrafficOwner(Proposal.From);

    public int Bytes { get; } = Proposal.Batches.Sum(batch => batch.Encoded.Length);
}

/// <summary>An event caused by a peer. The consensus mailbox bounds these.</summary>
/// <param name="Event">The event.</param>
internal sealed record PeerEvent(ReplicaEvent Event) : IPeerTraffic, IOwnedTraffic
{
    internal TrafficOwner Owner { get; init; }

    /// <summary>The size of the message that the event came in.</summary>
    internal int Bytes { get; init; }

    int IPeerTraffic.Size => Bytes;

    TrafficOwner? IOwnedTraffic.Owner => Owner;

    int IOwnedTraffic.Bytes => Bytes;
}

/// <summary>
/// Incoming commands. The consensus mailbox bounds them and serves them after protocol messages. Forwarded commands use the forwarding
/// peer's mailbox share instead, and stay in order with that peer's other messages.
/// </summary>
/// <param name="Event">The event.</param>
internal sealed record ClientEvent(ReplicaEvent.CommandsArrived Event) : IClientTraffic, IOwnedTraffic
{
    /// <summary>Null for commands of this replica's own clients.</summary>
    internal TrafficOwner? Owner { get; init; }

    TrafficOwner? IOwnedTraffic.Owner => Owner;

    int IOwnedTraffic.Bytes => Event.Batches.Sum(batch => batch.Encoded.Length);
}

/// <summary>
/// Introduces the consensus actor to an actor that was created before it. Until then, that actor drops its input, which the protocol
/// tolerates like message loss.
/// </summary>
/// <param name="Consensus">The consensus actor.</param>
internal sealed record ConsensusReady(IActorRef Consensus);
