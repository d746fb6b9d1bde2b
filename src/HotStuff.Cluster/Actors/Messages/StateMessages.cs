using Akka.Actor;
using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

// What the four main actors exchange with those of the folder State.

/// <summary>Results of the commands of committed blocks, in order.</summary>
internal sealed record BatchesExecuted(IReadOnlyList<BatchResults> Results)
{
    /// <summary>The cost of each batch; empty for cached results.</summary>
    internal IReadOnlyList<Bill> Bills { get; init; } = [];
}

/// <summary>
/// Requests the cached results of a batch that may be a duplicate. The reply is <see cref="BatchesExecuted"/> if all its commands ran, and
/// <see cref="NotExecuted"/> otherwise.
/// </summary>
internal sealed record LookUpResults(CommandBatch Batch) : IClientTraffic;

/// <summary>The client table has no results for this batch. The verdict is null on chains without authorities.</summary>
internal sealed record NotExecuted(BatchKey Batch, RightsVerdict? Verdict = null);

/// <summary>A query; the reply is <see cref="QueryAnswered"/>.</summary>
internal sealed record AskQuery(object Asker, long Id, ReadOnlyMemory<byte> Query) : IClientTraffic
{
    /// <summary>The minimum height of the queried state.</summary>
    public Height AtLeast { get; init; }

    /// <summary>The client session that sent the query.</summary>
    public ClientId Client { get; init; }

    /// <summary>
    /// The credit with which the query may wait for <see cref="AtLeast"/>; null if it may not wait. After the wait the query is sent
    /// back without this credit, and the sender asks again.
    /// </summary>
    internal WaitingQueries? Waiting { get; init; }

    /// <summary>Names a linearizable query in its answer; null for other queries.</summary>
    internal ByteString? LatestDigest { get; init; }

    /// <summary>The query waits for the timers that are due by this time; null if it waits for none.</summary>
    internal DateTimeOffset? ArrivedAt { get; init; }
}

/// <summary>Forwards a key proof request if the client is authorized, and denies it otherwise.</summary>
internal sealed record MayProve(ClientId Client, AskProofs Request, IActorRef Proofs) : IClientTraffic;

/// <summary>The answer to a query, from the state at that height.</summary>
internal sealed record QueryAnswered(object Asker, long Id, Height Height, ReadOnlyMemory<byte> Result)
{
    /// <summary>Whether the query was answered, and if not, why.</summary>
    public QueryOutcome Outcome { get; init; }

    /// <summary>Whether another query of the asker is ready to run, so that this answer may wait for that one.</summary>
    internal bool IsFollowed { get; init; }

    /// <inheritdoc cref="AskQuery.LatestDigest"/>
    internal ByteString? LatestDigest { get; init; }
}

/// <summary>Requests a client's <see cref="HighestSequence"/> executed sequence number.</summary>
internal sealed record AskHighestSequence(ClientId Client) : IClientTraffic;

/// <summary>A client's highest executed sequence number; 0 if the client is new or forgotten.</summary>
internal sealed record HighestSequence(ClientId Client, long Sequence)
{
    /// <summary>The owner of the session's grant, if that is valid.</summary>
    internal string? Owner { get; init; }
}

/// <summary>Requests proofs for a key. The reply is <see cref="QueryAnswered"/> with <see cref="KeyProofs"/>.</summary>
internal sealed record AskProofs(object Asker, long Id, ReadOnlyMemory<byte> Key, int Checkpoints) : IClientTraffic;

/// <summary>Tells the gateway to push a page, or to decline if there is none.</summary>
internal sealed record PageRead(Subscriber Subscriber, SignablePage? Page);

/// <summary>
/// Follows <paramref name="Bytes"/> bytes of results into the gateway's mailbox. By the time the gateway receives it, those results are
/// handled, so it replies with <see cref="ResultsAcknowledged"/> at once.
/// </summary>
internal sealed record AcknowledgeResults(long Bytes);

/// <summary>The gateway has handled another <paramref name="Bytes"/> bytes of results.</summary>
internal sealed record ResultsAcknowledged(long Bytes);

/// <summary>A verified share or certificate, which counts against its sender's mailbox capacity.</summary>
internal sealed record CheckpointFromPeer(object Verified, TrafficOwner? Owner) : IOwnedTraffic
{
    public int Bytes => 0;
}

/// <summary>An untrusted request of an authenticated reader. Readers have negative numbers, so that they differ from peers.</summary>
internal sealed record ServeBackup(ReplicaId Reader, BackupRequest Request, Action<BackupReply> Reply);

/// <summary>Tells the sync actor that the protocol has processed a chunk of blocks.</summary>
internal sealed record ChunkTaken;
