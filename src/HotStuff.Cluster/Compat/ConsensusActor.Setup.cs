using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <content>The released way to create the actor. The node uses <see cref="ConsensusSetup"/> instead.</content>
public sealed partial class ConsensusActor
{
    /// <summary>Creates the actor.</summary>
    public ConsensusActor(Setup setup)
        : this(setup.Convert())
    {
    }

    /// <summary>Props of the actor.</summary>
    public static Props Props(Setup setup) => Akka.Actor.Props.Create(() => new ConsensusActor(setup));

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
        internal ConsensusSetup Convert() => new()
        {
            Replica = Replica,
            Verifier = Verifier,
            Membership = new FixedMembership(Replica.Limits),
            Epochs = new SingleEpoch(Verifier),
            Driver = default,
            Store = Store,
            Backend = HeapState.Unused,
            ExecutesQuickly = false,
            Peers = Peers,
            Crypto = Crypto,
            Pacemaker = Pacemaker,
            PacemakerSendsComplaints = false,
            Executor = Executor,
            Sync = Sync,
            Gateway = Gateway,
            Writer = Writer,
            Filter = Filter,
            Misbehave = null,
            Counters = Counters,
            RecordsMetrics = true,
            Traces = Traces,
            Recorder = null,
        };
    }
}
