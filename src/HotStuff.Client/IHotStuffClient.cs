using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>
/// A thread-safe client of a replicated state machine: <see cref="HotStuffClient"/>, or <see cref="InMemoryClient"/> for tests.
/// </summary>
public interface IHotStuffClient : IAsyncDisposable
{
    /// <summary>The client's counters.</summary>
    ClientStatistics Statistics { get; }

    /// <summary>The size limit of a command in the latest epoch that the client has entered.</summary>
    int MaxCommandBytes => ClientCapabilities.DefaultMaxCommandBytes;

    /// <summary>A wrapper returns those of its inner client, so that typed clients and hosts behave as they do without it.</summary>
    /// <remarks>
    /// Pushed changes and health checks then bypass the wrapper. So return null if the wrapper rewrites queries or their responses.
    /// </remarks>
    ClientCapabilities? Capabilities => null;

    /// <summary>Identifies the chain's history. It is 0 at first, and changes with each restore or salvage.</summary>
    /// <remarks>Read it after a response, because a client learns it from the replicas.</remarks>
    long History => ClientCapabilities.Of(this).History();

    /// <summary>
    /// Submits a command and returns its result. Concurrent commands execute in any order; to order two, await the first.
    /// </summary>
    /// <param name="command">Must not change before the task completes.</param>
    /// <param name="cancellationToken">Stops waiting. A sent command may still execute.</param>
    /// <returns>A result with status <see cref="CommandStatus.Executed"/> or <see cref="CommandStatus.ResultForgotten"/>.</returns>
    /// <exception cref="HotStuffClientException">The command failed, or its outcome is unknown; see the reason.</exception>
    ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default);

    /// <summary>
    /// Submits a command and returns its result with a <see cref="Receipt"/>, verifiable with the genesis file alone. Before typed format
    /// 3, the command is not batched.
    /// </summary>
    /// <param name="command">Must not change before the task completes.</param>
    /// <param name="cancellationToken">Stops waiting. A sent command may still execute.</param>
    /// <exception cref="HotStuffClientException">
    /// The command failed, its outcome is unknown, or receipts are unavailable, as with unsigned commands; see the reason.
    /// </exception>
    Task<ProvenCommand> SubmitWithReceiptAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
        Task.FromException<ProvenCommand>(
            new HotStuffClientException(ClientFailure.NoProof, "this client does not support receipts; the command was not sent"));

    /// <summary>Reads linearizably: submits a read-only command, and resubmits it if its result is lost.</summary>
    /// <remarks>The bytes must not change before the task completes.</remarks>
    /// <returns>A result with status <see cref="CommandStatus.Executed"/>.</returns>
    /// <exception cref="HotStuffClientException">The read failed.</exception>
    Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default);

    /// <summary>
    /// Tries to read linearizably in one round trip, without a block: the query sees every command that completed before the call.
    /// </summary>
    /// <remarks>The bytes must not change before the task completes.</remarks>
    /// <returns>
    /// Null if no quorum confirms an answer, or if the query was denied or failed. Fall back to <see cref="ReadAsync"/> then.
    /// </returns>
    /// <exception cref="HotStuffClientException">The replicas were still busy when the query timed out.</exception>
    Task<QueryResult?> TryQueryLatestAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default) =>
        Task.FromResult<QueryResult?>(null);

    /// <summary>Submits commands, which execute in any order. It completes when all are in flight.</summary>
    /// <param name="commands">Must not change before the task completes.</param>
    /// <param name="sink">Receives exactly one outcome per command, unless the call fails before accepting any.</param>
    /// <param name="tag">Returned with each outcome.</param>
    /// <param name="cancellationToken">Stops waiting for capacity. Waiting commands get <see cref="ClientFailure.Canceled"/>.</param>
    /// <exception cref="HotStuffClientException">A command is too long or the session has ended.</exception>
    ValueTask SubmitManyAsync(
        ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag = 0, CancellationToken cancellationToken = default);

    /// <summary>Performs a stale read of the current state. Other clients' latest writes may be missing.</summary>
    /// <exception cref="HotStuffClientException">The query failed.</exception>
    Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default);

    /// <summary>Performs a stale read at or above a height, such as another client's <see cref="QueryResult.Height"/>.</summary>
    /// <exception cref="HotStuffClientException">The query failed.</exception>
    Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns a key's value at a recent checkpoint with a <see cref="StateProof"/>, verifiable with the genesis file alone.
    /// </summary>
    /// <remarks>No command is ordered. The key must not change before the task completes.</remarks>
    /// <exception cref="HotStuffClientException">
    /// There is no checkpoint yet, the state machine lacks <see cref="IProvableState"/>, no f+1 proofs matched in time, or the client does
    /// not support proofs.
    /// </exception>
    Task<ProvenValue> ReadWithProofAsync(ReadOnlyMemory<byte> key, CancellationToken cancellationToken = default) =>
        Task.FromException<ProvenValue>(
            new HotStuffClientException(ClientFailure.NoProof, "this client does not support proofs of values"));

    /// <summary>Returns each replica's self-reported status, in order; null if it does not answer in time.</summary>
    /// <remarks>The digest costs a pass over the state.</remarks>
    Task<IReadOnlyList<NodeStatus?>> StatusAsync(bool includeDigest, TimeSpan timeout, CancellationToken cancellationToken = default);
}

/// <summary>A query answer on which f+1 replicas agree.</summary>
/// <param name="Result">The state machine's answer.</param>
/// <param name="Height">The lowest executed height that these replicas report. The answer is at least that recent.</param>
public readonly record struct QueryResult(ReadOnlyMemory<byte> Result, Height Height);

/// <summary>Outcome of one command of <see cref="HotStuffClient.SubmitManyAsync"/>.</summary>
/// <param name="Sequence">The command's sequence number.</param>
/// <param name="Tag">The caller's tag, such as a scheduled send time.</param>
/// <param name="Index">The command's zero-based position in the call.</param>
/// <param name="Status">Valid if <paramref name="Failure"/> is <see cref="ClientFailure.None"/>.</param>
/// <param name="Result">
/// The state machine's result, or the UTF-8 reason for <see cref="ClientFailure.Denied"/>. It may be retained, which keeps the reply's
/// buffer alive.
/// </param>
/// <param name="Failure">Why there is no result, or <see cref="ClientFailure.None"/>.</param>
public readonly record struct CommandOutcome(
    long Sequence,
    long Tag,
    int Index,
    CommandStatus Status,
    ReadOnlyMemory<byte> Result,
    ClientFailure Failure);

/// <summary>Receiver of batches of command outcomes.</summary>
public interface IResultSink
{
    /// <summary>Receives exactly one outcome per command. It may submit further commands.</summary>
    /// <remarks>
    /// The client calls it on its own threads, one call at a time, so it must be quick. It must not throw: the client does not handle the
    /// exception.
    /// </remarks>
    void OnResults(ReadOnlySpan<CommandOutcome> outcomes);
}

/// <summary>A client's counters since it connected.</summary>
/// <param name="Connected">Replicas connected now.</param>
/// <param name="BatchesSent">Batches sent for the first time.</param>
/// <param name="Resends">Batches resent.</param>
/// <param name="RepliesCounted">Replies verified and counted.</param>
/// <param name="RepliesNotNeeded">Replies skipped unverified: already decided, or from another epoch.</param>
/// <param name="BadSignatures">Replies dropped for an invalid signature or invalid results.</param>
/// <param name="Disagreements">Results that differed from another replica's for the same command.</param>
/// <param name="Rejections">Batches that a replica rejected.</param>
/// <param name="Malformed">Unreadable messages; each closed a connection.</param>
public sealed record ClientStatistics(
    int Connected,
    long BatchesSent,
    long Resends,
    long RepliesCounted,
    long RepliesNotNeeded,
    long BadSignatures,
    long Disagreements,
    long Rejections,
    long Malformed);
