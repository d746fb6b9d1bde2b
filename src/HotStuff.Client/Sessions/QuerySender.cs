using System.Collections.Concurrent;
using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>Requests that bypass consensus, such as queries and status.</summary>
internal sealed class QuerySender(ClientOptions options, LinkPool links)
{
    // A query that waits behind others of this client fails after this many times OverallTimeout, even if their queue advances.
    private const int TimeoutsInQueue = 4;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(5);

    private readonly ConcurrentDictionary<ulong, OpenRequest> _open = new();
    private readonly TimeProvider _time = options.TimeProvider;
    private readonly Shortlist _forQueries = new(options.TimeProvider);
    private readonly Shortlist _forLatest = new(options.TimeProvider);
    private ulong _lastId;
    private ulong _lastDecidedId;
    private int _inFlight;

    private TimeSpan OverallTimeout => ClientOptions.ForTimer(options.OverallTimeout);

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
        var result = await RepeatAsync<QueryCollector, QueryResult?>(
            replicas => new QueryCollector(replicas, atLeast),
            (_, id) => new QueryRequest { Id = id, Query = bytes, LeastHeight = (ulong)atLeast.Number },
            _forQueries,
            needed => $"the query timed out before {needed} replicas returned the same response",
            cancellation);
        return result!.Value;
    }

    /// <summary>
    /// Makes one attempt at a linearizable query. Returns null if the caller must order the read. That is never because the query is slow
    /// or queued: as a command, it would run again, and ahead of the other members' commands.
    /// </summary>
    /// <exception cref="HotStuffClientException">No quorum has replied in time.</exception>
    public async Task<QueryResult?> TryQueryLatestAsync(
        EpochLinks replicas, ReadOnlyMemory<byte> query, ClientId client, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var quorum = replicas.Committee.Quorum;
        if (query.Length > ExecutionRules.MaxQueryBytes(replicas.Configuration.Limits) || replicas.All.Count(ServesLatest) < quorum)
            return null;

        var nonce = ConnectionStatements.NewNonce(options.Runtime);
        var request = new QueryRequest { Id = NextId(), Query = UnsafeByteOperations.UnsafeWrap(query), LatestNonce = nonce };
        var collector = new LatestCollector(replicas, ConnectionStatements.LatestQuery(replicas.Epoch, client, nonce, request.Query));
        var deadline = new QueryDeadline(this, request.Id);
        using var open = Open(request.Id, collector);
        using var headStart = Ask(collector, FrameType.QueryRequest, request, _forLatest);
        if (!await AwaitQuorumAsync(collector, deadline, cancellation) && replicas == links.Current)
            throw Unanswered(_ => $"the read timed out before {quorum} replicas responded");
        // The missing replicas may all be faulty. Honest ones may be further back in their queues, so they get as long again.
        if (!collector.IsDecided && replicas == links.Current)
            await WaitAsync(collector.WhenAnswered(), Longer(deadline.Elapsed, GraceOf(replicas)), cancellation);
        if (collector.IsDecided)
            return await TakeResultAsync(collector, request.Id, _forLatest, hadHeadStart: headStart is not null);
        collector.NoteOverdue();
        return null;
    }

    /// <summary>
    /// Retries until f+1 replicas send proofs for the same checkpoint: they take checkpoints at slightly different times, and must load the
    /// state first. Denials below <paramref name="atLeast"/> are ignored. The proof lacks handovers.
    /// </summary>
    public async Task<StateProofContent> ProveAsync(ReadOnlyMemory<byte> key, Height atLeast, CancellationToken cancellation)
    {
        var bytes = CheckSize(key);
        var proof = await RepeatAsync<ProofCollector, StateProofContent>(
            replicas => new ProofCollector(replicas, key, atLeast),
            // If the latest checkpoints differ, request the previous ones too.
            (proofs, id) =>
                new QueryRequest { Id = id, Query = bytes, Checkpoints = proofs.IsProven() ? KeyProofValues.MaxCheckpoints : 1u },
            shortlist: null,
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

    /// <summary>Requests each replica's status, but waits only for a quorum, so that no faulty replica delays it.</summary>
    public Task<IReadOnlyList<NodeStatus?>> StatusOfQuorumAsync(EpochLinks replicas, TimeSpan timeout, CancellationToken cancellation)
    {
        var request = new StatusRequest { Id = NextId() };
        return AskEachAsync<NodeStatus>(
            new(replicas), FrameType.StatusRequest, request.Id, request, timeout, cancellation, replicas.Committee.Quorum);
    }

    /// <summary>
    /// Requests the heights of a quorum until <paramref name="take"/> is satisfied, which fewer responses may achieve. Throws on timeout.
    /// </summary>
    public async Task AskHeightsAsync(Func<EpochLinks, IReadOnlyList<NodeStatus?>, bool> take)
    {
        var (start, timeout) = (_time.GetTimestamp(), options.ResendAfter);
        for (var pause = Pauses.First; Left() > TimeSpan.Zero; pause = Pauses.After(pause))
        {
            // Unlike a query, a status request costs little, and an overloaded replica may drop it.
            var (replicas, asked) = (links.Current, _time.GetTimestamp());
            if (take(replicas, await StatusOfQuorumAsync(replicas, Shorter(timeout, Left()), CancellationToken.None)))
                return;
            var took = _time.GetElapsedTime(asked);
            timeout = Longer(timeout, 2 * took);
            if (Shorter(pause - took, Left()) is { Ticks: > 0 } rest)
                await Task.Delay(ClientOptions.ForTimer(rest), _time);
        }

        throw Unanswered(needed => $"the request timed out before {needed} replicas reported the chain's height");

        TimeSpan Left() => options.OverallTimeout - _time.GetElapsedTime(start);
    }

    /// <summary>Waits until all that f+1 replicas have sent so far has arrived, or until a timeout. Connections keep their order.</summary>
    public async Task DrainAsync(EpochLinks replicas)
    {
        var (request, collector) = (new StatusRequest { Id = NextId() }, new PerReplicaCollector<NodeStatus>(replicas));
        var start = _time.GetTimestamp();
        using var open = Open(request.Id, collector);
        Ask(collector, FrameType.StatusRequest, request, shortlist: null);
        while (!await WaitAsync(collector.WhenAnswered(replicas.Committee.MinWitnesses), options.ResendAfter, CancellationToken.None))
        {
            if (replicas != links.Current || !replicas.AreTransferring() || _time.GetElapsedTime(start) >= options.OverallTimeout)
                return;
        }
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

    /// <summary>Sends the open requests on new connections, in their order, and stops waiting for replies on lost ones.</summary>
    public void LinksChanged()
    {
        foreach (var (_, request) in _open.ToArray().OrderBy(entry => entry.Key))
            request.Update();
    }

    public bool Awaits(QueryReply reply) => Find<QueryReply>(reply.Id) is { IsDecided: false };

    public void Answered(ReplicaLink from, AddressNotices notices) => Find<AddressNotices>(notices.Id)?.Answer(from, notices);

    public void Answered(ReplicaLink from, QueryReply reply) => Find<QueryReply>(reply.Id)?.Answer(from, reply);

    public void Answered(ReplicaLink from, StatusReply reply) =>
        Find<NodeStatus>(reply.Id)?.Answer(from, WireValues.Status(from.Replica, reply));

    public void Answered(ReplicaLink from, EpochProposed answer) => Find<EpochProposed>(answer.Id)?.Answer(from, answer);

    private Backoff Pauses => field ??= new(Shorter(FirstPause, options.ResendAfter), options.ResendAfter);

    private static TimeSpan Shorter(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private static TimeSpan Longer(TimeSpan a, TimeSpan b) => a > b ? a : b;

    private static bool ServesLatest(ReplicaLink link) => link.Welcome is { ServesLatest: true };

    private ulong NextId() => Interlocked.Increment(ref _lastId);

    /// <summary>Null if the request is over, or expects another type of reply.</summary>
    private IOpenRequest<TReply>? Find<TReply>(ulong id) => _open.GetValueOrDefault(id) as IOpenRequest<TReply>;

    private ByteString CheckSize(ReadOnlyMemory<byte> query)
    {
        RequireRoom(query, links.Current.Configuration.Limits);
        return UnsafeByteOperations.UnsafeWrap(query);
    }

    /// <summary>Under a command quota, replicas hold a read for a due timer, and decline it after 1.5 s at most.</summary>
    private TimeSpan GraceOf(EpochLinks replicas) => replicas.Configuration.Limits.HistoryQuota is null
        ? Shorter(options.ResendAfter, options.OverallTimeout) / 2
        : Shorter(options.ResendAfter, options.OverallTimeout / 4) * 2;

    /// <summary>
    /// Asks in rounds until the replies decide. A reply counts whenever it comes. <paramref name="problem"/> builds the timeout message
    /// from f+1.
    /// </summary>
    private async Task<TResult?> RepeatAsync<TCollector, TResult>(
        Func<EpochLinks, TCollector> collect,
        Func<TCollector, ulong, QueryRequest> request,
        Shortlist? shortlist,
        Func<int, string> problem,
        CancellationToken cancellation)
        where TCollector : ResponseCollector<QueryReply, TResult>
    {
        var id = NextId();
        // Each epoch has its own collector and id.
        for (var deadline = new QueryDeadline(this, id); deadline.Left() > TimeSpan.Zero; id = NextId())
        {
            var (collector, pause, repeatAt) = (collect(links.Current), Pauses.First, options.ResendAfter);
            using var open = Open(id, collector);
            for (; collector.Replicas == links.Current && deadline.Left() > TimeSpan.Zero; pause = Pauses.After(pause))
            {
                var asked = _time.GetTimestamp();
                if (deadline.Elapsed >= repeatAt && collector.TryForgetSilent())
                    repeatAt = 2 * deadline.Elapsed;
                using var headStart = Ask(collector, FrameType.QueryRequest, request(collector, id), shortlist);
                // The last f replicas may be faulty, so they hold up a round only briefly.
                if (!await WaitAsync(collector.WhenAnswered(), Shorter(options.ResendAfter, deadline.Left()), cancellation))
                    await AwaitQuorumAsync(collector, deadline, cancellation);
                // Time spent waiting for replies counts towards the pause, so a query for the next block is always pending at the replicas.
                if (!collector.IsDecided)
                    await WaitAsync(collector.Completion.Task, Shorter(pause - _time.GetElapsedTime(asked), deadline.Left()), cancellation);
                if (collector.IsDecided)
                    return await TakeResultAsync(collector, id, shortlist, hadHeadStart: headStart is not null);
            }
        }

        throw Unanswered(problem);
    }

    /// <summary>Waits until a quorum has replied, or no reply is needed or expected. False at the deadline, or in a new epoch.</summary>
    private async Task<bool> AwaitQuorumAsync(OpenRequest request, QueryDeadline deadline, CancellationToken cancellation)
    {
        var quorum = request.Replicas.Committee.Quorum;
        request.NoteOverdue();
        while (!await WaitAsync(request.WhenAnswered(quorum), Shorter(options.ResendAfter, deadline.Left()), cancellation))
        {
            if (request.Replicas != links.Current || deadline.Left() <= TimeSpan.Zero)
                return false;
            request.NoteOverdue();
        }

        return true;
    }

    private Task<TResult?> TakeResultAsync<TResult>(
        ResponseCollector<QueryReply, TResult> decided, ulong id, Shortlist? shortlist, bool hadHeadStart)
    {
        Volatile.Write(ref _lastDecidedId, id);
        if (decided.Completion.Task is { IsCompletedSuccessfully: true, Result: not null })
            shortlist?.Set(decided.Replicas, decided.Answered, renews: !hadHeadStart);
        return decided.Completion.Task;
    }

    private async Task<IReadOnlyList<T?>> AskEachAsync<T>(
        PerReplicaCollector<T> collector,
        FrameType type,
        ulong id,
        IMessage request,
        TimeSpan timeout,
        CancellationToken cancellation,
        int enough = int.MaxValue)
        where T : class
    {
        using var open = Open(id, collector);
        Ask(collector, type, request, shortlist: null);
        await WaitAsync(collector.WhenAnswered(enough), timeout, cancellation);
        return collector.Answers();
    }

    private Registration Open(ulong id, OpenRequest request)
    {
        _open[id] = request;
        Interlocked.Increment(ref _inFlight);
        return new Registration(this, id);
    }

    /// <summary>Sends to the shortlist, and returns the timer that asks the others. Without a list, sends to all.</summary>
    private ITimer? Ask(OpenRequest open, FrameType type, IMessage request, Shortlist? shortlist)
    {
        // Concurrent requests share a write, so that their answers can share a signature. A lone one does not wait for the thread pool.
        var (isAlone, listed) = (Volatile.Read(ref _inFlight) == 1, shortlist?.Of(open.Replicas));
        open.Ask(link => isAlone ? link.TrySend(type, request) : link.TrySendSoon(type, request), listed);
        return listed is null ? null : _time.CreateTimer(_ => open.AskOthers(), null, Shortlist.HeadStart, Timeout.InfiniteTimeSpan);
    }

    /// <summary>False on timeout.</summary>
    private async Task<bool> WaitAsync(Task task, TimeSpan timeout, CancellationToken cancellation)
    {
        await options.Runtime.Relay(task).WaitAsync(ClientOptions.ForTimer(Longer(timeout, TimeSpan.Zero)), _time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        cancellation.ThrowIfCancellationRequested();
        return task.IsCompleted;
    }

    private HotStuffClientException Unanswered(Func<int, string> problem)
    {
        var (up, needed) = (links.Up, links.Current.Committee.MinWitnesses);
        return up < needed
            ? Failures.NoQuorum(up, needed, links.Problems)
            : new HotStuffClientException(ClientFailure.TimedOut, problem(needed));
    }

    private readonly struct Registration(QuerySender sender, ulong id) : IDisposable
    {
        public void Dispose()
        {
            sender._open.TryRemove(id, out _);
            Interlocked.Decrement(ref sender._inFlight);
        }
    }

    /// <summary>A query's OverallTimeout. It starts again whenever a query that is ahead in the replicas' queues is answered.</summary>
    private sealed class QueryDeadline(QuerySender sender, ulong id)
    {
        private readonly long _start = sender._time.GetTimestamp();
        private ulong _lastDecidedId = Volatile.Read(ref sender._lastDecidedId);
        private TimeSpan _queued;

        public TimeSpan Elapsed => sender._time.GetElapsedTime(_start);

        public TimeSpan Left()
        {
            var (elapsed, decided, timeout) = (Elapsed, Volatile.Read(ref sender._lastDecidedId), sender.OverallTimeout);
            if (decided != _lastDecidedId && decided < id)
                (_lastDecidedId, _queued) = (decided, Shorter(elapsed, (TimeoutsInQueue - 1) * timeout));
            return timeout + _queued - elapsed;
        }
    }
}
