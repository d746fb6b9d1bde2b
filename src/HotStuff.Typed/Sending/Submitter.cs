using System.Buffers.Binary;
using HotStuff.Client.Sessions;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>Submits ordered requests, and retries them until there is a response or the patience is used up. Thread-safe.</summary>
internal sealed class Submitter(IHotStuffClient client)
{
    private static readonly Backoff Pauses = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));

    // Extra wait after the deadline: the response to a command that runs just before its deadline arrives a little later.
    private static readonly TimeSpan LastAnswer = TimeSpan.FromSeconds(2);

    private readonly TimeProvider _time = ClientCapabilities.Of(client).Runtime.Time;

    // The chain's time when it last rejected a deadline, in Unix milliseconds. It stays ahead of all clocks after they were set back.
    private long _chainTime;

    public GeneratedIds Ids { get; } = new(client);

    public static bool IsTransient(HotStuffClientException failure) => !failure.ResultsDiffer && failure.Reason
        is ClientFailure.TimedOut or ClientFailure.Overloaded or ClientFailure.NoQuorumReachable or ClientFailure.SessionExpired
        or ClientFailure.Rejected or ClientFailure.ReplicaUnavailable;

    public long DeadlineAfter(DateTimeOffset now, TimeSpan patience) =>
        Math.Max((now + patience).ToUnixTimeMilliseconds(), Volatile.Read(ref _chainTime) + (long)patience.TotalMilliseconds);

    public async Task<(ReadOnlyMemory<byte> Answer, Receipt? Receipt)> SubmitAsync(
        byte[] request, string name, TimeSpan patience, bool withReceipt, CancellationToken cancellation)
    {
        var start = _time.GetTimestamp();
        using var bound = new Deadline(patience + LastAnswer, _time, cancellation);
        var deadline = new CommandDeadline(_time, patience);
        // Whether an attempt without a response may have run, or may still run.
        var isUnsettled = false;
        for (var pause = Pauses.First; ;)
        {
            HotStuffClientException failure;
            var isTransient = true;
            try
            {
                deadline.ApplyTo(request);
                var (status, answer, receipt) = await AttemptAsync(request, withReceipt, bound.Token);
                // The chain's time has passed the deadline of all attempts, and has not yet made the replicas forget one that ran.
                isUnsettled &= answer.Span is not [(byte)AnswerKind.TooLate, ..];
                var left = patience - _time.GetElapsedTime(start);
                if (LearnChainTime(answer.Span) is { } time && !isUnsettled && left > TimeSpan.Zero)
                {
                    request = Envelope.WithDeadline(request, time + (long)left.TotalMilliseconds);
                    continue;
                }

                if (FailureOf(status, answer.Span, isUnsettled) is not { } found)
                {
                    // Only the stored response keeps an attempt that is still in flight from running.
                    if (!isUnsettled)
                        Ids.Release(request);
                    return (answer, receipt);
                }

                failure = found;
                isTransient = answer.Span is not [(byte)AnswerKind.NotStored or (byte)AnswerKind.NoRoom, ..];
            }
            catch (HotStuffClientException exception)
            {
                failure = exception;
                isTransient = IsTransient(exception);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                failure = new(
                    ClientFailure.TimedOut, $"too few replicas responded within {patience.TotalSeconds:0.#} s; it may have run");
            }

            isUnsettled |= failure.MayHaveRun;
            if (!isTransient || _time.GetElapsedTime(start) + pause >= patience)
                throw GiveUp(request, name, failure, isUnsettled);

            await Task.Delay(pause, _time, cancellation);
            pause = Pauses.After(pause);
        }
    }

    /// <summary>Finds out how the client's member names its users.</summary>
    /// <param name="patience">How long the client tries to connect.</param>
    /// <param name="isNamed">Whether the request has an identifier, so that an earlier call may have run it.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public async Task<MemberUsers?> UsersAsync(TimeSpan patience, bool isNamed, CancellationToken cancellation)
    {
        var find = ClientCapabilities.Of(client).Users;
        try
        {
            try
            {
                return await find(cancellation);
            }
            catch (HotStuffClientException failure) when (IsTransient(failure) || failure.Reason == ClientFailure.Denied)
            {
                // A command waits for the replicas, and reveals the epoch that has added the member's key.
                await SubmitAsync(Envelope.Tick, "finding the client's member", patience, withReceipt: false, cancellation);
                return await find(cancellation);
            }
        }
        catch (HotStuffClientException failure)
        {
            throw new HotStuffClientException(failure.Reason, failure.Message, failure) { MayHaveRun = isNamed };
        }
    }

    /// <summary>The stored response of an equal command, or null. The command cannot run, because its deadline has passed.</summary>
    public async Task<(ReadOnlyMemory<byte> Answer, Receipt? Receipt)?> FindAsync(
        byte[] id, byte[] call, bool withReceipt, CancellationToken cancellation)
    {
        var expired = Envelope.Command(RequestKind.NamedCommand, id, 0, call);
        var (status, answer, receipt) = await AttemptAsync(expired, withReceipt, cancellation);
        return status == CommandStatus.Executed && answer.Span is not [(byte)AnswerKind.OutOfTime or (byte)AnswerKind.TooLate, ..]
            ? (answer, receipt)
            : null;
    }

    private async ValueTask<(CommandStatus Status, ReadOnlyMemory<byte> Answer, Receipt? Receipt)> AttemptAsync(
        byte[] request, bool withReceipt, CancellationToken cancellation)
    {
        if (!withReceipt)
        {
            var result = await client.SubmitAsync(request, cancellation);
            return (result.Status, result.Status == CommandStatus.Executed ? result.Result : default, null);
        }

        try
        {
            var proven = await client.SubmitWithReceiptAsync(request, cancellation);
            return (CommandStatus.Executed, proven.Result, proven.Receipt);
        }
        catch (HotStuffClientException failure) when (failure.Reason == ClientFailure.ResultForgotten)
        {
            return (CommandStatus.ResultForgotten, default, null);
        }
    }

    /// <summary>Null if the response is the final one of the request.</summary>
    private static HotStuffClientException? FailureOf(CommandStatus status, ReadOnlySpan<byte> answer, bool isUnsettled) => answer switch
    {
        _ when status != CommandStatus.Executed => new(ClientFailure.ResultForgotten, "it ran, but its answer was lost or is too long"),
        [(byte)AnswerKind.OutOfTime, ..] =>
            new(ClientFailure.TimedOut, "its deadline is far from the chain's time: check the clocks of client and replicas"),
        [(byte)AnswerKind.Migrating] => Responses.Migrating(),
        [(byte)AnswerKind.NoRoom] => new(
            ClientFailure.Overloaded,
            "this caller has used up its share of the stored responses "
            + $"(the chain's --response-quota, or {nameof(TypedStateMachine.MaxStoredResponseBytesIn)}); retry when some have expired")
        {
            MayHaveRun = false,
        },
        [(byte)AnswerKind.NotStored, ..] when isUnsettled =>
            new(ClientFailure.TimedOut, "the last attempt changed nothing, but an earlier one has no response and may still run"),
        _ => null,
    };

    private HotStuffClientException GiveUp(byte[] request, string name, HotStuffClientException failure, bool isUnsettled)
    {
        var mayHaveRun = isUnsettled || MayHaveRunInEarlierCall(request);
        var caveat = mayHaveRun && !failure.MayHaveRun ? "; an earlier attempt may have run" : "";
        if (isUnsettled && Envelope.Read(request) is { IsCommand: true, Deadline: var deadline })
            caveat += FormattableString.Invariant($"; its deadline is {DateTimeOffset.FromUnixTimeMilliseconds(deadline):O}");
        return new HotStuffClientException(failure.Reason, $"{name}: {failure.Message}{caveat}", failure) { MayHaveRun = mayHaveRun };
    }

    private long? LearnChainTime(ReadOnlySpan<byte> answer)
    {
        if (answer is not [(byte)AnswerKind.TooLate or (byte)AnswerKind.OutOfTime, .. { Length: 8 } bytes])
            return null;
        var time = BinaryPrimitives.ReadInt64BigEndian(bytes);
        Volatile.Write(ref _chainTime, time);
        return time;
    }

    /// <summary>
    /// Only the state machine knows whether an earlier call had the same request id. Such a call may have run under a grant or a size limit
    /// that no longer applies. So a rejection outside the state machine does not show that the command never ran, unless no epoch allowed
    /// the command's size, or the caller is an observer.
    /// </summary>
    private bool MayHaveRunInEarlierCall(byte[] command) => command[0] == (byte)RequestKind.NamedCommand
        && ClientCapabilities.Of(client) is { Observer: null } capabilities && command.Length <= capabilities.MaxCommandBytesEver();
}
