using Akka.Actor;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>The dependencies of the <see cref="ExecutorActor"/>.</summary>
internal sealed record ExecutorSetup
{
    /// <summary>The initial state.</summary>
    public required ReplicatedState State { get; init; }

    public required IStateBackend Backend { get; init; }

    /// <summary>If present, it has already started the backend.</summary>
    public UnnamedData? Unnamed { get; init; }

    /// <summary>Publishes the executed height to other threads.</summary>
    public required ExecutedHeight Height { get; init; }

    /// <summary>Receives the members' usage of the command quota.</summary>
    public required CommandBudget CommandBudget { get; init; }

    /// <summary>Receives the checksum of each executed block.</summary>
    public required BlockChecksums Checksums { get; init; }

    /// <summary>The <see cref="ProgramBuild"/> that runs.</summary>
    public required string Build { get; init; }

    public required IReplicaStore Store { get; init; }

    /// <summary>Whether blocks stay in the store until they are executed. An in-memory store drops them when it is full.</summary>
    public required bool StoreKeepsBlocks { get; init; }

    /// <summary>Whether peers can supply the state. If so, <see cref="ExecutorActor.SyncReady"/> must be sent.</summary>
    public required bool HasPeers { get; init; }

    /// <summary>Receives results.</summary>
    public required IActorRef Gateway { get; init; }

    /// <summary>Receives snapshots.</summary>
    public required IActorRef Snapshots { get; init; }

    public required NodeCounters Counters { get; init; }

    public required CommandTraces? Traces { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>Whether the node has begun to stop.</summary>
    public Func<bool> IsStopping { get; init; } = () => false;

    /// <summary>Tells other threads what they need to know of the current state.</summary>
    public void Publish()
    {
        CommandBudget.Ledger = State.CommandLedger;
        Height.Value = State.Height;
    }

    /// <summary>Executes the next block, and records its checksum.</summary>
    /// <exception cref="StoreException">The block has produced something else before.</exception>
    public IReadOnlyList<BatchResults> Execute(Block block, List<TimeSpan>? took)
    {
        var results = State.Execute(block, took);
        Checksums.Record(State, results);
        return results;
    }
}
