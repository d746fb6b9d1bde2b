using System.ComponentModel;
using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <content>Dependencies, followed by the messages that this actor exchanges with others.</content>
public sealed partial class ConsensusActor
{
    /// <summary>The actor's dependencies.</summary>
    /// <param name="Replica">The protocol, recovered and not started.</param>
    /// <param name="Store">Holds the safety record and the blocks.</param>
    /// <param name="Peers">The peers actor.</param>
    /// <param name="Crypto">Combines shares of slow schemes.</param>
    /// <param name="Verifier">Combines shares of fast schemes.</param>
    /// <param name="Pacemaker">Runs timers.</param>
    /// <param name="Executor">Executes committed blocks.</param>
    /// <param name="Sync">Fetches blocks.</param>
    /// <param name="Gateway">Talks to this replica's clients.</param>
    /// <param name="Counters">Counts rejected inputs and fsyncs.</param>
    /// <param name="Writer">The <see cref="WriterActor"/> for writes that need an fsync; null to write inline.</param>
    /// <param name="Filter">Deliberate Byzantine behaviour; null for an honest replica.</param>
    /// <param name="Traces">Optional command tracing.</param>
    public sealed record Setup(
        Replica Replica,
        IReplicaStore Store,
        IActorRef Peers,
        IActorRef Crypto,
        MessageVerifier Verifier,
        IActorRef Pacemaker,
        IActorRef Executor,
        IActorRef Sync,
        IActorRef Gateway,
        NodeCounters Counters,
        IActorRef? Writer = null,
        EffectFilter? Filter = null,
        CommandTraces? Traces = null)
    {
        /// <summary>Handles epoch changes; null with a single epoch.</summary>
        internal ReplicaEpochs? Epochs { get; init; }

        /// <summary>Creates <see cref="Filter"/> for the replica of a later epoch; null for an honest one.</summary>
        internal Func<Replica, EffectFilter>? Misbehave { get; init; }

        internal DriverSettings Driver { get; init; }

        /// <summary>
        /// Whether all commands are known to execute quickly. Only then may they run on a thread that reads a peer's messages.
        /// </summary>
        internal bool ExecutesQuickly { get; init; }

        internal StepRecorder? Recorder { get; init; }

        internal bool RecordsMetrics { get; init; } = true;

        /// <summary>Prefetches the state keys that a block needs while the block is being voted on.</summary>
        internal StateStore.StoredState? Stored { get; init; }
    }
}

/// <summary>Tells the crypto actor that a step is certified, so further votes for it need not be verified.</summary>
internal sealed record StepCertified(Step Step);

/// <summary>
/// Asks the crypto actor to verify a compact block together with its batches. The work is charged to the sender's mailbox share.
/// </summary>
internal sealed record VerifyAssembled(AssembledProposal Proposal) : IOwnedTraffic
{
    public TrafficOwner? Owner => new TrafficOwner(Proposal.From);

    public int Bytes { get; } = Proposal.Segments.Sum(segment => segment.Encoded.Length);
}

/// <summary>An event caused by a peer. The consensus mailbox bounds these.</summary>
/// <param name="Event">The event.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PeerEvent(ReplicaEvent Event) : IPeerTraffic, IOwnedTraffic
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
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClientEvent(ReplicaEvent.CommandsArrived Event) : IClientTraffic, IOwnedTraffic
{
    /// <summary>Null for commands of this replica's own clients.</summary>
    internal TrafficOwner? Owner { get; init; }

    TrafficOwner? IOwnedTraffic.Owner => Owner;

    int IOwnedTraffic.Bytes => Event.Segments.Sum(segment => segment.Encoded.Length);
}

/// <summary>
/// Introduces the consensus actor to an actor that was created before it. Until then, that actor drops its input, which the protocol
/// tolerates like message loss.
/// </summary>
/// <param name="Consensus">The consensus actor.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ConsensusReady(IActorRef Consensus);
