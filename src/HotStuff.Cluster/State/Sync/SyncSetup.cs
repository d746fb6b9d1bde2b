using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.StateStore;
using HotStuff.Storage;
using HotStuff.Sync;

namespace HotStuff.Cluster;

/// <summary>The dependencies of the <see cref="SyncActor"/> and its <see cref="BlockServerActor"/>.</summary>
internal sealed record SyncSetup
{
    public required ReplicaId Self { get; init; }

    public required ChainId Chain { get; init; }

    public required SyncSettings Settings { get; init; }

    public required KnownEpochs Membership { get; init; }

    public required IReplicaStore Store { get; init; }

    public required IStateBackend Backend { get; init; }

    /// <summary>Records the checkpoints that peers are fetching.</summary>
    public required ServedCheckpoints Served { get; init; }

    public required IActorRef Peers { get; init; }

    public required NodeCounters Counters { get; init; }
}
