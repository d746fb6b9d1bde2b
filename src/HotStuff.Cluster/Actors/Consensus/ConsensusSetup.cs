using Akka.Actor;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>The dependencies of the <see cref="ConsensusActor"/>.</summary>
internal sealed record ConsensusSetup
{
    /// <summary>The protocol of the current epoch, recovered and not started.</summary>
    public required Replica Replica { get; init; }

    /// <summary>Combines signature shares on the consensus thread, if the scheme does that quickly.</summary>
    public required MessageVerifier Verifier { get; init; }

    /// <summary>Handles epoch changes.</summary>
    public required ReplicaEpochs Epochs { get; init; }

    public required KnownEpochs Membership { get; init; }

    public required Action<Effect.ChangeDropped> ChangeDropped { get; init; }

    public required DriverSettings Driver { get; init; }

    public required IReplicaStore Store { get; init; }

    /// <summary>Prefetches the state keys that a block needs during its vote.</summary>
    public required IStateBackend Backend { get; init; }

    /// <summary>Whether all commands are known to be quick. Only then may they run on a thread that reads a peer's messages.</summary>
    public required bool ExecutesQuickly { get; init; }

    public required IActorRef Peers { get; init; }

    /// <summary>Combines signature shares if the scheme is too slow for the consensus thread.</summary>
    public required IActorRef Crypto { get; init; }

    public required IActorRef Pacemaker { get; init; }

    public required IActorRef Executor { get; init; }

    /// <summary>Takes the status inquiries for the executor; null if nothing watches the executor.</summary>
    public IActorRef? ExecutorWatch { get; init; }

    public required IActorRef Sync { get; init; }

    public required IActorRef Gateway { get; init; }

    /// <summary>The <see cref="ObserverNodeRelay"/>.</summary>
    public required IActorRef ObserverRelay { get; init; }

    /// <summary>The <see cref="WriterActor"/> for writes that need an fsync; null to write inline.</summary>
    public required IActorRef? Writer { get; init; }

    /// <summary>Deliberate Byzantine behaviour; null for an honest replica.</summary>
    public required EffectFilter? Filter { get; init; }

    /// <summary>Creates <see cref="Filter"/> for the replica of a later epoch; null for an honest one.</summary>
    public required Func<Replica, EffectFilter>? Misbehave { get; init; }

    public required PublishedReadIndex ReadIndex { get; init; }

    public required PublishedRecord Record { get; init; }

    public required Func<OwnerNames> Owners { get; init; }

    public required Accounts Accounts { get; init; }

    /// <summary>Tells the archive which certificate has caused a commit.</summary>
    public Action<QuorumCertificate?>? NoteCommitCause { get; init; }

    public required NodeCounters Counters { get; init; }

    public required bool RecordsMetrics { get; init; }

    public required CommandTraces? Traces { get; init; }

    public required StepRecorder? Recorder { get; init; }
}
