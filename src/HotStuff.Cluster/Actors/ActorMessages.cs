using System.ComponentModel;
using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Tells the crypto actor that a step is certified, so its votes need no more verification.</summary>
internal sealed record StepCertified(Step Step);

/// <summary>An event caused by a peer. The consensus mailbox bounds these.</summary>
/// <param name="Event">The event.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PeerEvent(ReplicaEvent Event) : IPeerTraffic;

/// <summary>Arrived commands. The consensus mailbox bounds them and serves them after protocol messages.</summary>
/// <param name="Event">The event.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClientEvent(ReplicaEvent.CommandsArrived Event) : IClientTraffic;

/// <summary>Introduces the consensus actor to an earlier actor, which drops its input until then, as a network may.</summary>
/// <param name="Consensus">The consensus actor.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ConsensusReady(IActorRef Consensus);
