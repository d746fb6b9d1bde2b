using Akka.Actor;
using HotStuff.Cluster.Clients;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <content>Dependencies and messages.</content>
public sealed partial class ExecutorActor
{
    /// <summary>The actor's dependencies.</summary>
    /// <param name="State">The initial state.</param>
    /// <param name="Chain">The chain.</param>
    /// <param name="Store">Holds blocks and snapshots.</param>
    /// <param name="Gateway">Receives results.</param>
    /// <param name="Snapshots">Receives snapshots.</param>
    /// <param name="Traces">Optional command tracing.</param>
    public sealed record Setup(
        ReplicatedState State, ChainId Chain, IReplicaStore Store, IActorRef Gateway, IActorRef Snapshots, CommandTraces? Traces = null)
    {
        /// <summary>Optional counter of failed queries.</summary>
        public NodeCounters? Counters { get; init; }

        /// <summary>Whether peers can supply the state. If so, <see cref="SyncReady"/> must be sent.</summary>
        internal bool HasPeers { get; init; }

        /// <summary>Whether blocks stay in the store until they are executed. An in-memory store drops them when it is full.</summary>
        internal bool StoreKeepsBlocks { get; init; }

        internal ExecutedHeight? Height { get; init; }

        /// <summary>Null unless the state machine keeps its state in entries.</summary>
        internal StateStore.StoredState? Stored { get; init; }

        internal TimeProvider Time { get; init; } = TimeProvider.System;
    }

    /// <summary>Introduces the sync actor, which fetches snapshots.</summary>
    internal sealed record SyncReady(IActorRef Sync);

    /// <summary>Results of the commands of committed blocks, in order.</summary>
    public sealed record Executed(IReadOnlyList<SegmentResults> Results)
    {
        /// <summary>Execution time of each batch; empty for cached results.</summary>
        internal IReadOnlyList<TimeSpan> Took { get; init; } = [];
    }

    /// <summary>
    /// Requests the cached results of a batch that may be a duplicate. The reply is <see cref="Executed"/> if all its commands ran.
    /// Otherwise this message is sent back, and the batch must be ordered.
    /// </summary>
    public sealed record Repeated(CommandSegment Segment) : IClientTraffic;

    /// <summary>A query; the reply is <see cref="Answered"/>.</summary>
    public sealed record Ask(object Asker, long Id, ReadOnlyMemory<byte> Query) : IClientTraffic
    {
        /// <summary>The minimum height of the queried state.</summary>
        public Height AtLeast { get; init; }

        /// <summary>The client session that sent the query.</summary>
        public ClientId Client { get; init; }
    }

    /// <summary>Forwards a key proof request if the client is authorized, and denies it otherwise.</summary>
    internal sealed record MayProve(ClientId Client, ProofActor.Ask Request, IActorRef Proofs) : IClientTraffic;

    /// <summary>The answer to a query, from the state at that height.</summary>
    public sealed record Answered(object Asker, long Id, Height Height, ReadOnlyMemory<byte> Result)
    {
        /// <summary>Whether the query was answered, and if not, why.</summary>
        public QueryOutcome Outcome { get; init; }
    }

    /// <summary>Requests a client's <see cref="Highest"/> executed sequence number.</summary>
    public sealed record HighestOf(ClientId Client) : IClientTraffic;

    /// <summary>A client's highest executed sequence number; 0 if the client is new or forgotten.</summary>
    public sealed record Highest(ClientId Client, long Sequence);

    private sealed record AskAgain;

    private sealed record ExecuteMore;

    private sealed record StateFailed;

    private sealed record AnswerDigests;

    private sealed record AnswerQuery;

    private sealed record ExpireQueries;
}
