using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>Submits the commands and queries of a <see cref="TypedStateMachine"/>, and reads its change feed. Thread-safe.</summary>
/// <remarks>
/// A rejection by the state machine is a <see cref="RefusedException"/>. Every other failure is a <see cref="HotStuffClientException"/>.
/// </remarks>
public sealed class TypedClient
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    // Extra wait after the deadline: the response to a command that runs just before its deadline arrives a little later.
    private static readonly TimeSpan LastAnswer = TimeSpan.FromSeconds(2);

    private readonly IHotStuffClient _client;
    private readonly TimeProvider _clock;

    /// <summary>
    /// Wraps a client, which the caller must still dispose. With an <see cref="InMemoryClient"/>, both use the same clock.
    /// </summary>
    public TypedClient(IHotStuffClient client)
    {
        ArgumentNullException.ThrowIfNull(client);
        _client = client;
        _clock = (client as InMemoryClient)?.Clock ?? TimeProvider.System;
    }

    /// <summary>
    /// How long a command is retried: 30 seconds by default, an hour at most. The command cannot run after this deadline.
    /// </summary>
    public TimeSpan Patience
    {
        get;
        init => field = value > TimeSpan.Zero && value <= TimeSpan.FromHours(1)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "The value must be positive and at most one hour.");
    } = TimeSpan.FromSeconds(30);

    /// <summary>Submits a command, and retries until there is a response. The command runs at most once.</summary>
    /// <param name="command">The command.</param>
    /// <param name="request">
    /// An optional request id, such as an <c>Idempotency-Key</c>. For 24 hours, the same command with the same id gets the original
    /// response again.
    /// </param>
    /// <param name="cancellationToken">Stops waiting. The command may still run until its deadline.</param>
    public async Task<TAnswer> SendAsync<TAnswer>(
        ICommand<TAnswer> command, string? request = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(command);
        var now = _clock.GetUtcNow();
        var bytes = Envelope.Command(
            request is null ? RequestKind.Command : RequestKind.NamedCommand,
            // With ascending ids, only a few pages of an incremental snapshot change.
            request is null ? Guid.CreateVersion7(now).ToByteArray(bigEndian: true) : SHA256.HashData(Encoding.UTF8.GetBytes(request)),
            (now + Patience).ToUnixTimeMilliseconds(),
            CallOf(command));
        var answer = await SubmitAsync(bytes, command.GetType().Name, cancellationToken);
        return TypedJson.ReadLeniently<TAnswer>(BodyOf(answer, command, isNamed: request is not null).Span);
    }

    /// <inheritdoc cref="SendAsync{TAnswer}"/>
    public Task SendAsync(ICommand command, string? request = null, CancellationToken cancellationToken = default) =>
        SendAsync<Nothing>(command, request, cancellationToken);

    /// <summary>
    /// Performs a linearizable read: the query is ordered like a command, and sees every command that completed before it.
    /// </summary>
    public async Task<TAnswer> ReadAsync<TAnswer>(IQuery<TAnswer> query, CancellationToken cancellationToken = default) =>
        (await ReadWithNumberAsync(query, cancellationToken)).Answer;

    /// <summary>Reads like <see cref="ReadAsync"/>, and also returns the number of the last change that the response reflects.</summary>
    public async Task<(TAnswer Answer, long LastChange)> ReadWithNumberAsync<TAnswer>(
        IQuery<TAnswer> query, CancellationToken cancellationToken = default)
    {
        var body = BodyOf(await SubmitAsync(BytesOf(query), query.GetType().Name, cancellationToken), query);
        return body.Length < 8
            ? throw NotTyped()
            : (TypedJson.ReadLeniently<TAnswer>(body.Span[8..]), BinaryPrimitives.ReadInt64BigEndian(body.Span));
    }

    /// <summary>
    /// Queries the replicas' current states. The result reflects this client's commands, but may miss the latest commands of other clients.
    /// </summary>
    public async Task<TAnswer> QueryAsync<TAnswer>(IQuery<TAnswer> query, CancellationToken cancellationToken = default) =>
        TypedJson.ReadLeniently<TAnswer>(BodyOf((await _client.QueryAsync(BytesOf(query), cancellationToken)).Result, query).Span);

    /// <summary>
    /// Subscribes to the change feed: all changes after a number, in order and without gaps, until canceled. Each change is confirmed by
    /// f+1 replicas. The subscription survives replica outages.
    /// </summary>
    /// <param name="after">The last <see cref="Change.Number"/> that the caller has seen; 0 for all changes.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <exception cref="ChangesGoneException">The subscriber is more than 64 MiB behind.</exception>
    public IAsyncEnumerable<Change> ChangesAsync(long after = 0, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(after);
        return FollowAsync(new PageRequest(after, 0, 0), cancellationToken);
    }

    /// <summary>Subscribes to the change feed like <see cref="ChangesAsync"/>, starting with the block at the given height.</summary>
    /// <exception cref="ChangesGoneException">The subscriber is more than 64 MiB behind.</exception>
    public IAsyncEnumerable<Change> ChangesFromAsync(Height height, CancellationToken cancellationToken = default) =>
        FollowAsync(new PageRequest(-1, height.Number, 0), cancellationToken);

    /// <summary>Submits a command that only runs due timers and starts a new version. Replica hosts do this automatically.</summary>
    public Task TickAsync(CancellationToken cancellationToken = default) => SubmitAsync(Envelope.Tick, "a tick", cancellationToken);

    /// <summary>
    /// Subscribes to the changes after a number, or from now on. Throws up front if the change feed cannot currently be read.
    /// </summary>
    internal async Task<IAsyncEnumerable<Change>> OpenChangesAsync(long? after, CancellationToken cancellation)
    {
        var request = new PageRequest(after ?? long.MaxValue, 0, 0);
        var answer = await _client.QueryAsync(request.Write(), cancellation);
        PageOf(answer.Result.Span, request);
        return after is null ? ChangesFromAsync(answer.Height.Next, cancellation) : FollowAsync(request, cancellation);
    }

    private static byte[] BytesOf(object query)
    {
        ArgumentNullException.ThrowIfNull(query);
        return [(byte)RequestKind.Query, .. CallOf(query)];
    }

    private static byte[] CallOf(object request)
    {
        try
        {
            return Envelope.Call(request, TypedJson.Latest);
        }
        catch (Exception problem) when (problem is JsonException or InvalidOperationException or ArgumentException)
        {
            // A web API may pass on records with missing values.
            throw Refusal(RefusalKind.NotUnderstood, $"{request.GetType().Name} was not sent: {problem.Message}", problem);
        }
    }

    private static RefusedException Refusal(RefusalKind kind, string message, Exception? cause = null) =>
        new(kind, kind.ToString(), message, cause);

    /// <summary>The replicas do not record this response, so an earlier call with the same id and a later deadline can still run.</summary>
    private static RefusedException TooLate(string name, bool isNamed) => new(
        RefusalKind.TooLate,
        nameof(RefusalKind.TooLate),
        $"{name} arrived after its deadline and did not run: the replicas were unavailable, or this machine's clock is behind"
        + (isNamed ? "; another call with its identifier may still run" : ""))
    {
        OtherCallMayRun = isNamed,
    };

    private static HotStuffClientException NotTyped() =>
        new(ClientFailure.WrongChain, "the replicas' response is not from a TypedStateMachine; do they run another state machine?")
        {
            MayHaveRun = true,
        };

    private static (List<Change> Changes, bool HasMore) PageOf(ReadOnlySpan<byte> answer, PageRequest request) => answer switch
    {
        [(byte)AnswerKind.Gone] =>
            throw new ChangesGoneException(request.After < 0 ? $"of height {request.From}" : $"after {request.After}"),
        [(byte)AnswerKind.Answer, .. var page] when Journal.TryReadPage(page) is { } read => read,
        _ => throw NotTyped(),
    };

    private static bool IsPassing(HotStuffClientException failure) => !failure.ResultsDiffer && failure.Reason
        is ClientFailure.TimedOut or ClientFailure.Overloaded or ClientFailure.NoQuorumReachable or ClientFailure.SessionExpired
        or ClientFailure.Rejected;

    private async IAsyncEnumerable<Change> FollowAsync(PageRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var follower = new ChainPoller(_client);
        for (var hasMore = false; ;)
        {
            var answer = await follower.NextAsync(upTo => (request with { UpTo = upTo.Number }).Write(), hasMore, cancellation);
            (var changes, hasMore) = PageOf(answer.Span, request);
            foreach (var change in changes)
            {
                cancellation.ThrowIfCancellationRequested();
                request = request with { After = change.Number };
                yield return change;
            }
        }
    }

    private async Task<ReadOnlyMemory<byte>> SubmitAsync(byte[] bytes, string name, CancellationToken cancellation)
    {
        var start = TimeProvider.System.GetTimestamp();
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        bound.CancelAfter(Patience + LastAnswer);
        var mayHaveRun = false;
        for (var pause = FirstPause; ; pause = pause * 2 < MaxPause ? pause * 2 : MaxPause)
        {
            HotStuffClientException failure;
            var isPassing = true;
            try
            {
                var result = await _client.SubmitAsync(bytes, bound.Token);
                if (result.Status == CommandStatus.Executed && result.Result.Span is not [(byte)AnswerKind.OutOfTime])
                    return result.Result;
                failure = result.Status == CommandStatus.Executed
                    ? new(ClientFailure.TimedOut, "its deadline is far from the chain's time: check the clocks of client and replicas")
                    : new(ClientFailure.ResultForgotten, "it ran, but its answer is too long to be sent");
            }
            catch (HotStuffClientException exception)
            {
                (failure, isPassing) = (exception, IsPassing(exception));
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                failure = new(
                    ClientFailure.TimedOut, $"fewer than f+1 replicas responded within {Patience.TotalSeconds:0.#} s; it may have run");
            }

            mayHaveRun |= failure.MayHaveRun || MayHaveRunInEarlierCall(bytes);
            if (!isPassing || TimeProvider.System.GetElapsedTime(start) + pause >= Patience)
            {
                var caveat = mayHaveRun && !failure.MayHaveRun ? "; an earlier attempt may have run" : "";
                var message = $"{name}: {failure.Message}{caveat}";
                throw new HotStuffClientException(failure.Reason, message, failure) { MayHaveRun = mayHaveRun };
            }

            await Task.Delay(pause, cancellation);
        }
    }

    /// <summary>
    /// Only the state machine knows whether an earlier call had the same request id. Such a call may have run under a grant or a size limit
    /// that no longer applies. So a rejection outside the state machine does not show that the command never ran, unless no epoch allowed
    /// the command's size.
    /// </summary>
    private bool MayHaveRunInEarlierCall(byte[] command) => command[0] == (byte)RequestKind.NamedCommand
        && command.Length <= ((_client as ICommandSizeHistory)?.MaxCommandBytesEver ?? int.MaxValue);

    private ReadOnlyMemory<byte> BodyOf(ReadOnlyMemory<byte> answer, object request, bool isNamed = false)
    {
        if (answer.Span is [(byte)AnswerKind.Answer, _, ..])
            return answer[1..];
        var name = request.GetType().Name;
        var text = answer.IsEmpty ? "" : Encoding.UTF8.GetString(answer.Span[1..]);
        throw (answer.IsEmpty ? default : (AnswerKind)answer.Span[0]) switch
        {
            AnswerKind.Refused => new RefusedException(RefusalKind.Refused, text, $"{name} was refused: {text}"),
            AnswerKind.NotUnderstood => Refusal(
                RefusalKind.NotUnderstood,
                $"the active rules do not understand this {name}: "
                + "a value is null or unknown, the version in its [Since] is not active yet, or the state machine has no method for it"),
            AnswerKind.Failed => (_client as InMemoryClient)?.LastFailure is { } cause
                ? Refusal(RefusalKind.Failed, $"{name} failed: {cause.Message}", cause)
                : Refusal(RefusalKind.Failed, $"{name} failed and changed nothing: the replicas' logs have the exception"),
            AnswerKind.TooLate => TooLate(name, isNamed),
            AnswerKind.RequestReused => Refusal(RefusalKind.RequestReused, $"{name} has the identifier of an earlier, different request"),
            AnswerKind.Denied => new HotStuffClientException(ClientFailure.Denied, $"{name}: denied: {text}"),
            _ => (Exception)NotTyped(),
        };
    }
}
