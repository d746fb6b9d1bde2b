using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>Requests that bypass consensus, such as queries and status.</summary>
internal sealed class QuerySender(ClientOptions options, LinkPool links)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(5);

    // After a linearizable query has timed out, none is tried for this many of its timeouts. Silent replicas thus delay only some reads.
    private const int TimeoutsInLatestPause = 4;

    // The collector of each open request, by request id.
    private readonly ConcurrentDictionary<ulong, object> _open = new();

    // Requests that wait longer than ResendAfter. They are also sent on links that connect meanwhile.
    private readonly ConcurrentDictionary<ulong, (FrameType Type, IMessage Request)> _prolonged = new();
    private readonly TimeProvider _time = options.TimeProvider;
    private readonly RetryTimer _timer = new(options);
    private readonly Shortlist _forQueries = new(options.TimeProvider);
    private readonly Shortlist _forLatest = new(options.TimeProvider);
    private ulong _lastId;
    private int _inFlight;

    // When a linearizable query last timed out; null if none has.
    private volatile StrongBox<long>? _latestTimedOutAt;

    /// <exception cref="HotStuffClientException">The query is too long.</exception>
    public static void RequireRoom(ReadOnlyMemory<byte> query, ProtocolLimits limits)
    {
        var allowed = ExecutionRules.MaxQueryBytes(limits);
        if (query.Length > allowed)
            throw new HotStuffClientException(ClientFailure.CommandTooLarge, $"a query has {query.Length} bytes; {allowed} are allowed");
    }

    /// <summary>
    /// Retries until f+1 replicas agree: executing replicas may differ briefly. Answers below <paramref name="atLeast"/> are ignored; pass
    /// 0 if replicas do not support it.
    /// </summary>
    public async Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellation)
    {
        var bytes = CheckSize(query);
        QueryResult? result = null;
        await RepeatAsync(
            async wait =>
            {
                var request = new QueryRequest { Id = NextId(), Query = bytes, LeastHeight = (ulong)atLeast.Number };
                var collector = new QueryCollector(links.Current, atLeast) { Shortlist = _forQueries };
                result = await AskOneRoundAsync(collector, FrameType.QueryRequest, request.Id, request, wait, cancellation);
                return result is not null;
            },
            needed => $"the query timed out before {needed} replicas returned the same response",
            cancellation);
        return result!.Value;
    }

    /// <summary>Makes one attempt at a linearizable query. Returns null if the caller must order the read.</summary>
    public async Task<QueryResult?> TryQueryLatestAsync(
        EpochLinks replicas, ReadOnlyMemory<byte> query, ClientId client, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        // Under a history quota, replicas hold a read for a due timer, and decline it after 1.5 s at most. That must not count as silence.
        var timeout = ClientOptions.ForTimer(replicas.Configuration.Limits.HistoryQuota is null
            ? Shorter(options.ResendAfter, options.OverallTimeout) / 2
            : Shorter(options.ResendAfter, options.OverallTimeout / 4) * 2);
        if (query.Length > ExecutionRules.MaxQueryBytes(replicas.Configuration.Limits)
            || replicas.All.Count(link => link.Welcome is { ServesLatest: true }) < replicas.Committee.Quorum
            || (_latestTimedOutAt is { } last && _time.GetElapsedTime(last.Value) < TimeoutsInLatestPause * timeout))
        {
            return null;
        }

        var nonce = ConnectionStatements.NewNonce(options.Runtime);
        var request = new QueryRequest { Id = NextId(), Query = UnsafeByteOperations.UnsafeWrap(query), LatestNonce = nonce };
        var digest = ConnectionStatements.LatestQuery(replicas.Epoch, client, nonce, request.Query);
        var collector = new LatestCollector(replicas, digest) { Shortlist = _forLatest };
        var wait = new Wait(timeout, options.OverallTimeout / 2);
        var result = await AskAsync(collector, FrameType.QueryRequest, request.Id, request, wait, cancellation);
        if (!collector.IsDecided)
            _latestTimedOutAt = new StrongBox<long>(_time.GetTimestamp());
        return result;
    }

    /// <summary>
    /// Retries until f+1 replicas send proofs for the same checkpoint: they take checkpoints at slightly different times, and must load the
    /// state first. Denials below <paramref name="atLeast"/> are ignored. The proof lacks handovers.
    /// </summary>
    public async Task<StateProofContent> ProveAsync(ReadOnlyMemory<byte> key, Height atLeast, CancellationToken cancellation)
    {
        var bytes = CheckSize(key);
        StateProofContent? proof = null;
        var checkpoints = 1;
        await RepeatAsync(
            async wait =>
            {
                var request = new QueryRequest { Id = NextId(), Query = bytes, Checkpoints = (uint)checkpoints };
                var collector = new ProofCollector(links.Current, key, atLeast);
                proof = await AskOneRoundAsync(collector, FrameType.QueryRequest, request.Id, request, wait, cancellation);
                // The latest checkpoints differ, so request the previous ones too.
                if (proof is null && collector.IsProven())
                    checkpoints = KeyProofValues.MaxCheckpoints;
                return proof is not null;
            },
            needed => $"the request timed out before {needed} replicas proved the key at the same checkpoint",
            cancellation);
        return proof!;
    }

    public Task<IReadOnlyList<NodeStatus?>> StatusAsync(
        EpochLinks replicas, bool includeDigest, TimeSpan timeout, bool includeEvidence, CancellationToken cancellation)
    {
        var request = new StatusRequest { Id = NextId(), IncludeDigest = includeDigest, IncludeEvidence = includeEvidence };
        request.IncludePendingEpoch = options.AsksForPendingEpoch;
        return AskEachAsync<NodeStatus>(new(replicas), FrameType.StatusRequest, request.Id, request, timeout, cancellation);
    }

    /// <summary>
    /// Requests the heights of a quorum until <paramref name="take"/> is satisfied, which fewer responses may achieve. Throws on timeout.
    /// </summary>
    public Task AskHeightsAsync(Func<EpochLinks, IReadOnlyList<NodeStatus?>, bool> take) => RepeatAsync(
        async wait =>
        {
            var (replicas, request) = (links.Current, new StatusRequest { Id = NextId() });
            var collector = new PerReplicaCollector<NodeStatus>(replicas, enough: replicas.Committee.Quorum);
            await AskOneRoundAsync(collector, FrameType.StatusRequest, request.Id, request, wait, CancellationToken.None);
            return take(replicas, collector.Answers());
        },
        needed => $"the request timed out before {needed} replicas reported the chain's height",
        CancellationToken.None);

    /// <summary>Waits until all that f+1 replicas have sent so far has arrived, or until a timeout. Connections keep their order.</summary>
    public Task DrainAsync(EpochLinks replicas)
    {
        var (request, wait) = (new StatusRequest { Id = NextId() }, new Wait(options.ResendAfter, options.OverallTimeout));
        var collector = new PerReplicaCollector<NodeStatus>(replicas, enough: replicas.Committee.OneHonest);
        return AskAsync(collector, FrameType.StatusRequest, request.Id, request, wait, CancellationToken.None);
    }

    public Task<IReadOnlyList<EpochProposed?>> ProposeAsync(
        EpochLinks replicas, ProposeEpoch request, TimeSpan timeout, CancellationToken cancellation)
    {
        request.Id = NextId();
        return AskEachAsync<EpochProposed>(new(replicas), FrameType.ProposeEpoch, request.Id, request, timeout, cancellation);
    }

    public Task<IReadOnlyList<AddressNotices?>> ExchangeAsync(
        EpochLinks replicas, IReadOnlyList<ByteString> notices, TimeSpan timeout, CancellationToken cancellation)
    {
        var request = new AddressNotices { Id = NextId(), Encoded = { notices } };
        return AskEachAsync<AddressNotices>(new(replicas), FrameType.AddressNotices, request.Id, request, timeout, cancellation);
    }

    public void LinkUp(ReplicaLink link)
    {
        foreach (var (type, request) in _prolonged.ToArray().OrderBy(entry => entry.Key).Select(entry => entry.Value))
            link.TrySend(type, request);
    }

    public bool Awaits(QueryReply reply) => Find<QueryReply>(reply.Id) is { IsDecided: false };

    public void Answered(ReplicaLink from, AddressNotices notices) => Find<AddressNotices>(notices.Id)?.Answer(from, notices);

    public void Answered(ReplicaLink from, QueryReply reply) => Find<QueryReply>(reply.Id)?.Answer(from, reply);

    public void Answered(ReplicaLink from, StatusReply reply) =>
        Find<NodeStatus>(reply.Id)?.Answer(from, WireValues.Status(from.Replica, reply));

    public void Answered(ReplicaLink from, EpochProposed answer) => Find<EpochProposed>(answer.Id)?.Answer(from, answer);

    private static TimeSpan Shorter(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private ulong NextId() => Interlocked.Increment(ref _lastId);

    /// <summary>Null if the request is over, or expects another type of reply.</summary>
    private IOpenRequest<TReply>? Find<TReply>(ulong id) => _open.GetValueOrDefault(id) as IOpenRequest<TReply>;

    private ByteString CheckSize(ReadOnlyMemory<byte> query)
    {
        RequireRoom(query, links.Current.Configuration.Limits);
        return UnsafeByteOperations.UnsafeWrap(query);
    }

    /// <summary>Retries with exponential backoff. <paramref name="problem"/> builds the timeout message from f+1.</summary>
    private async Task RepeatAsync(Func<Wait, Task<bool>> ask, Func<int, string> problem, CancellationToken cancellation)
    {
        var (start, timeouts) = (_time.GetTimestamp(), 0);
        for (var pause = Shorter(FirstPause, options.ResendAfter); ; pause = Shorter(pause * 2, options.ResendAfter))
        {
            var left = options.OverallTimeout - _time.GetElapsedTime(start);
            if (left <= TimeSpan.Zero)
                throw Unanswered(problem);
            var asked = _time.GetTimestamp();
            var wait = Shorter(left, _timer.TimeoutAfter(timeouts));
            if (await ask(new Wait(wait, left)))
            {
                _timer.RecordLatency(_time.GetElapsedTime(asked));
                return;
            }

            // Late responses do not count. With a fixed timeout, slow replicas would be retried forever, which would slow them further.
            if (_time.GetElapsedTime(asked) > wait / 2)
                timeouts++;

            // Time spent waiting for responses counts towards the pause, so a query for the next block is always pending at the replicas.
            left = Shorter(options.OverallTimeout - _time.GetElapsedTime(start), pause - _time.GetElapsedTime(asked));
            if (left > TimeSpan.Zero)
                await Task.Delay(ClientOptions.ForTimer(left), _time, cancellation);
        }
    }

    private async Task<IReadOnlyList<T?>> AskEachAsync<T>(
        PerReplicaCollector<T> collector, FrameType type, ulong id, IMessage request, TimeSpan timeout, CancellationToken cancellation)
        where T : class
    {
        await AskAsync(collector, type, id, request, new Wait(timeout, timeout), cancellation);
        return collector.Answers();
    }

    /// <summary>One round of <see cref="RepeatAsync"/>. It waits longer than ResendAfter only while a quorum has not answered.</summary>
    private async Task<TResult?> AskOneRoundAsync<TReply, TResult>(
        ResponseCollector<TReply, TResult> collector,
        FrameType type,
        ulong id,
        IMessage request,
        Wait wait,
        CancellationToken cancellation)
    {
        if (wait.Timeout <= options.ResendAfter)
            return await AskAsync(collector, type, id, request, wait, cancellation);
        var quorum = collector.Replicas.Committee.Quorum;
        using var lowering = _time.CreateTimer(
            _ => collector.AwaitAtMost(quorum), null, ClientOptions.ForTimer(options.ResendAfter), TimeSpan.Zero);
        _prolonged[id] = (type, request);
        try
        {
            return await AskAsync(collector, type, id, request, wait, cancellation);
        }
        finally
        {
            _prolonged.TryRemove(id, out _);
        }
    }

    /// <summary>Sends a request to the collector's replicas. Returns the collector's result; null on timeout.</summary>
    private async Task<TResult?> AskAsync<TReply, TResult>(
        ResponseCollector<TReply, TResult> collector,
        FrameType type,
        ulong id,
        IMessage request,
        Wait wait,
        CancellationToken cancellation)
    {
        _open[id] = collector;
        // Concurrent requests share a write, so that their answers can share a signature. A lone one does not wait for the thread pool.
        var isAlone = Interlocked.Increment(ref _inFlight) == 1;
        try
        {
            using var headStart = Send(collector, link =>
                (type != FrameType.AddressNotices || link.Welcome is { KnowsAddresses: true })
                && (isAlone ? link.TrySend(type, request) : link.TrySendSoon(type, request)));
            var result = await WaitAsync(collector, wait, cancellation);
            if (result is not null)
                collector.Shortlist?.Set(collector.Replicas, collector.Answered, renews: headStart is null);
            return result;
        }
        catch (TimeoutException)
        {
            return default;
        }
        finally
        {
            _open.TryRemove(id, out _);
            Interlocked.Decrement(ref _inFlight);
        }
    }

    private async Task<TResult?> WaitAsync<TReply, TResult>(
        ResponseCollector<TReply, TResult> collector, Wait wait, CancellationToken cancellation)
    {
        var decided = options.Runtime.Relay(collector.Completion.Task);
        for (var left = wait.Limit; ; left -= wait.Timeout)
        {
            try
            {
                return await decided.WaitAsync(ClientOptions.ForTimer(Shorter(wait.Timeout, left)), _time, cancellation);
            }
            catch (TimeoutException) when (left > wait.Timeout && collector.Replicas == links.Current && collector.IsInTransit)
            {
                // A retry would discard the responses that are on their way, and queue copies behind them.
            }
        }
    }

    /// <summary>Sends to the shortlist, and returns the timer that asks the others. Without a list, sends to all.</summary>
    private ITimer? Send<TReply, TResult>(ResponseCollector<TReply, TResult> collector, Func<ReplicaLink, bool> trySend)
    {
        var all = collector.Replicas.All;
        if (collector.Shortlist?.Of(collector.Replicas) is not { } listed)
        {
            collector.AwaitAtMost(all.Count(trySend));
            return null;
        }

        var asked = SendTo(isListed: true);
        collector.AskOthersAfter(asked, () => collector.AwaitAtMost(asked + SendTo(isListed: false)));
        return _time.CreateTimer(_ => collector.AskOthers(), null, Shortlist.HeadStart, Timeout.InfiniteTimeSpan);

        int SendTo(bool isListed) => all.Where((_, position) => listed.Contains(position) == isListed).Count(trySend);
    }

    private HotStuffClientException Unanswered(Func<int, string> problem)
    {
        var (up, needed) = (links.Up, links.Current.Committee.OneHonest);
        return up < needed
            ? Failures.NoQuorum(up, needed, links.Problems)
            : new HotStuffClientException(ClientFailure.TimedOut, problem(needed));
    }

    /// <summary>The timeout of one attempt, and the limit up to which it is extended while responses are in transit.</summary>
    private readonly record struct Wait(TimeSpan Timeout, TimeSpan Limit);
}
