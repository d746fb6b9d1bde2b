using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <content>Dependencies.</content>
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
    /// <param name="Counters">Counts refusals and flushes.</param>
    /// <param name="Writer">The <see cref="WriterActor"/> for slow flushes; null to write inline.</param>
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

        /// <summary>Makes <see cref="Filter"/> for the replica of a later epoch; null for an honest one.</summary>
        internal Func<Replica, EffectFilter>? Misbehave { get; init; }

        internal StepRecorder? Recorder { get; init; }
    }
}
