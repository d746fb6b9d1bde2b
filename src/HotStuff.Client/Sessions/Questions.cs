using System.Collections.Concurrent;
using Google.Protobuf;
using HotStuff.Client.Wire;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>Requests that bypass consensus, such as queries and status.</summary>
internal sealed class Questions(ClientOptions options, Links links)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(5);

    private readonly ConcurrentDictionary<ulong, QueryRound> _queries = new();
    private readonly ConcurrentDictionary<ulong, AnswerRound<NodeStatus>> _statuses = new();
    private readonly ConcurrentDictionary<ulong, AnswerRound<EpochProposed>> _proposals = new();
    private readonly ConcurrentDictionary<ulong, AnswerRound<AddressNotices>> _addresses = new();
    private readonly TimeProvider _time = options.TimeProvider;
    private long _lastId;

    /// <summary>
    /// Retries until f+1 replicas agree: executing replicas may differ briefly. Answers below <paramref name="atLeast"/> are ignored; pass
    /// 0 if replicas do not support it.
    /// </summary>
    public async Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellation)
    {
        RequireRoom(query);
        var request = new QueryRequest { Query = UnsafeByteOperations.UnsafeWrap(query), LeastHeight = (ulong)atLeast.Number };
        QueryResult? result = null;
        await RepeatAsync(
            async timeout => (result = await AskAsync(request, atLeast, timeout, cancellation)) is not null,
            needed => $"no {needed} replicas gave the same answer to the query in time",
            cancellation);
        return result!.Value;
    }

    private void RequireRoom(ReadOnlyMemory<byte> query)
    {
        var allowed = MaxQueryBytes(links.Present.Configuration.Limits);
        if (query.Length > allowed)
            throw new HotStuffClientException(ClientFailure.CommandTooLarge, $"a query has {query.Length} bytes; {allowed} are allowed");
    }

    /// <summary>Retries with exponential backoff. <paramref name="problem"/> builds the timeout message from f+1.</summary>
    private async Task RepeatAsync(Func<TimeSpan, Task<bool>> ask, Func<int, string> problem, CancellationToken cancellation)
    {
        var start = _time.GetTimestamp();
        for (var pause = Shorter(FirstPause, options.ResendAfter); ; pause = Shorter(pause * 2, options.ResendAfter))
        {
            var left = options.OverallTimeout - _time.GetElapsedTime(start);
            if (left <= TimeSpan.Zero)
                throw Unanswered(problem);
            if (await ask(Shorter(left, options.ResendAfter)))
                return;

            left = options.OverallTimeout - _time.GetElapsedTime(start);
            if (left > TimeSpan.Zero)
                await Task.Delay(Shorter(left, pause), _time, cancellation);
        }
    }

    public Task<IReadOnlyList<NodeStatus?>> StatusAsync(
        EpochLinks replicas, bool includeDigest, TimeSpan timeout, bool includeEvidence, CancellationToken cancellation) =>
        AskEachAsync(
            _statuses,
            replicas,
            FrameType.StatusRequest,
            id => new StatusRequest { Id = id, IncludeDigest = includeDigest, IncludeEvidence = includeEvidence },
            timeout,
            cancellation);

    /// <summary>Requests a quorum's heights until <paramref name="take"/> is satisfied, possibly by fewer. Throws on timeout.</summary>
    public Task AskHeightsAsync(Func<EpochLinks, IReadOnlyList<NodeStatus?>, bool> take) => RepeatAsync(
        async timeout =>
        {
            var replicas = links.Present;
            return take(replicas, await AskEachAsync(
                _statuses,
                replicas,
                FrameType.StatusRequest,
                id => new StatusRequest { Id = id },
                timeout,
                CancellationToken.None,
                replicas.Committee.Quorum));
        },
        needed => $"no {needed} replicas said in time how far the chain is",
        CancellationToken.None);

    public Task<IReadOnlyList<EpochProposed?>> ProposeAsync(
        EpochLinks replicas, CommandSegment change, TimeSpan timeout, CancellationToken cancellation)
    {
        var encoded = UnsafeByteOperations.UnsafeWrap(change.Encoded);
        return AskEachAsync(
            _proposals, replicas, FrameType.ProposeEpoch, id => new ProposeEpoch { Id = id, Change = encoded }, timeout, cancellation);
    }

    public Task<IReadOnlyList<AddressNotices?>> ExchangeAsync(
        EpochLinks replicas, IReadOnlyList<ByteString> notices, TimeSpan timeout, CancellationToken cancellation) =>
        AskEachAsync(
            _addresses,
            replicas,
            FrameType.AddressNotices,
            id => new AddressNotices { Id = id, Encoded = { notices } },
            timeout,
            cancellation);

    public void Answered(ReplicaLink from, AddressNotices notices)
    {
        if (_addresses.TryGetValue(notices.Id, out var round))
            round.Answer(from, notices);
    }

    public void Answered(ReplicaLink from, QueryReply reply)
    {
        if (_queries.TryGetValue(reply.Id, out var round))
            round.Answer(from, reply.Outcome, WireValues.Height(reply.Height), reply.Result.Memory);
        else if (_proofs.TryGetValue(reply.Id, out var proofs))
            proofs.Answer(from, reply);
    }

    public void Answered(ReplicaLink from, StatusReply reply)
    {
        if (_statuses.TryGetValue(reply.Id, out var round))
            round.Answer(from, WireValues.Status(from.Replica, reply));
    }

    public void Answered(ReplicaLink from, EpochProposed answer)
    {
        if (_proposals.TryGetValue(answer.Id, out var round))
            round.Answer(from, answer);
    }

    /// <summary>The command size limit, with a minimum that keeps queries usable.</summary>
    public static int MaxQueryBytes(ProtocolLimits limits) => Math.Max(limits.MaxCommandBytes, 1024);

    private static TimeSpan Shorter(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private async Task<QueryResult?> AskAsync(QueryRequest query, Height atLeast, TimeSpan timeout, CancellationToken cancellation)
    {
        var id = (ulong)Interlocked.Increment(ref _lastId);
        var replicas = links.Present;
        var round = new QueryRound(replicas, atLeast);
        _queries[id] = round;
        try
        {
            var request = new QueryRequest { Id = id, Query = query.Query, LeastHeight = query.LeastHeight };
            round.Asked(AskAll(replicas, FrameType.QueryRequest, request));
            return await options.Runtime.Relay(round.Completion).WaitAsync(timeout, _time, cancellation);
        }
        catch (TimeoutException)
        {
            return null;
        }
        finally
        {
            _queries.TryRemove(id, out _);
        }
    }

    private async Task<IReadOnlyList<T?>> AskEachAsync<T>(
        ConcurrentDictionary<ulong, AnswerRound<T>> rounds,
        EpochLinks replicas,
        FrameType type,
        Func<ulong, IMessage> question,
        TimeSpan timeout,
        CancellationToken cancellation,
        int enough = int.MaxValue)
        where T : class
    {
        var id = (ulong)Interlocked.Increment(ref _lastId);
        var round = new AnswerRound<T>(replicas, enough);
        rounds[id] = round;
        try
        {
            round.Asked(AskAll(replicas, type, question(id)));
            await options.Runtime.Relay(round.Completion).WaitAsync(timeout, _time, cancellation);
        }
        catch (TimeoutException)
        {
            // Missing answers stay null.
        }
        finally
        {
            rounds.TryRemove(id, out _);
        }

        return round.Answers;
    }

    private static int AskAll(EpochLinks replicas, FrameType type, IMessage message) =>
        replicas.All.Count(link =>
            (type != FrameType.AddressNotices || link.Welcome is { KnowsAddresses: true }) && link.TrySend(type, message));

    private HotStuffClientException Unanswered(Func<int, string> problem)
    {
        var (up, needed) = (links.Up, links.Present.Committee.OneHonest);
        return up < needed
            ? Failures.NoQuorum(up, needed, links.Problems)
            : new HotStuffClientException(ClientFailure.TimedOut, problem(needed));
    }

    private readonly ConcurrentDictionary<ulong, ProofRound> _proofs = new();

    /// <summary>
    /// Retries until f+1 replicas prove the same checkpoint: they take checkpoints at slightly different times, and must load the state
    /// first. Denials below <paramref name="atLeast"/> are ignored. The proof lacks handovers.
    /// </summary>
    public async Task<StateProofContent> ProveAsync(ReadOnlyMemory<byte> key, Height atLeast, CancellationToken cancellation)
    {
        RequireRoom(key);
        StateProofContent? proof = null;
        var checkpoints = 1;
        await RepeatAsync(
            async timeout =>
            {
                var round = new ProofRound(links.Present, key, atLeast);
                proof = await AskAsync(round, key, checkpoints, timeout, cancellation);
                // The latest checkpoints differ, so request the previous ones too.
                if (proof is null && round.IsProven)
                    checkpoints = KeyProofValues.MostCheckpoints;
                return proof is not null;
            },
            needed => $"no {needed} replicas proved the key at the same checkpoint in time",
            cancellation);
        return proof!;
    }

    private async Task<StateProofContent?> AskAsync(
        ProofRound round, ReadOnlyMemory<byte> key, int checkpoints, TimeSpan timeout, CancellationToken cancellation)
    {
        var id = (ulong)Interlocked.Increment(ref _lastId);
        _proofs[id] = round;
        try
        {
            var request = new QueryRequest { Id = id, Query = UnsafeByteOperations.UnsafeWrap(key), Checkpoints = (uint)checkpoints };
            round.Asked(AskAll(round.Replicas, FrameType.QueryRequest, request));
            return await round.Completion.WaitAsync(timeout, _time, cancellation);
        }
        catch (TimeoutException)
        {
            return null;
        }
        finally
        {
            _proofs.TryRemove(id, out _);
        }
    }
}
