using System.Buffers;
using System.Text;
using Akka.Actor;
using Akka.Event;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>Answers queries on the executor's thread, one per actor run, so a committed block waits for at most one query.</summary>
/// <remarks>
/// Clients are scheduled fairly by query cost. A query for a future height waits until that height is executed. An exception in the state
/// machine fails only that query. <paramref name="scheduleRun"/> requests <see cref="AnswerNext"/> through the executor's mailbox.
/// </remarks>
internal sealed class QueryScheduler(
    ReplicatedState state, ILoggingAdapter log, NodeCounters counters, ResultBacklog backlog, Action scheduleRun)
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    // Beyond this bound, or that of WaitingQueries, the client is told that this replica is behind, and retries.
    private const long MaxBlocksAhead = 10_000;

    // A query that has filled the memory with its answer must not keep that memory from commands.
    private const int MaxReusedBytes = 16 * 1024 * 1024;

    private static readonly TimeSpan BetweenWarnings = TimeSpan.FromMinutes(1);

    private readonly List<Waiting> _waiting = [];
    private readonly FairQueue<object, Action> _ready = new();
    private ArrayBufferWriter<byte> _answer = new();
    private bool _isScheduled;
    private long? _warned;

    public TimeProvider Time { get; init; } = HostRuntime.Default.Time;

    /// <summary>Requests <see cref="MemberQueries.Resume"/> after a pause.</summary>
    public Action<Payer, TimeSpan> ResumeAfter { get; init; } = (_, _) => { };

    public MemberQueries Members => field ??= new(this);

    public bool HasWaiting => _waiting.Count > 0;

    public void Ask(AskQuery ask, IActorRef asker)
    {
        // Ordering the read would be faster than waiting for a tick, but the reader's quota would pay for other members' timers.
        if (state.CommandLedger is not null && ask is { LatestDigest: not null, ArrivedAt: null })
            ask = ask with { ArrivedAt = state.Now };
        if (CanAnswer(ask))
            MakeReady(ask, asker);
        else if (ask.AtLeast.Number - state.Height.Number <= MaxBlocksAhead && ask.Waiting?.TryBegin(ask.Query.Length) == true)
            _waiting.Add(new Waiting(ask, asker, Time.GetTimestamp()));
        else
            Reply(ask, asker, (default, QueryOutcome.Behind), isFollowed: false);
    }

    /// <summary>Schedules a lookup in the client table like a query: a short request can copy megabytes of results.</summary>
    public void LookUp(CommandBatch batch, IActorRef asker) => Schedule(batch.Client, () =>
    {
        var results = state.FindResults(batch);
        asker.Tell(results is null
            ? new NotExecuted(batch.Key, state.CheckRights(batch))
            : new BatchesExecuted([results]));
        backlog.Add(asker, results?.Encoded.Length ?? 0);
    });

    /// <summary>Schedules an operator's view like a query. All operators together count as one client.</summary>
    public void Inspect(Inspect inspect, IActorRef asker) => Schedule(typeof(Inspect), () => asker.Tell(inspect.ReplyFrom(state)));

    /// <summary>Schedules a query of the node's own host. Each type counts as a client, so a slow one delays others little.</summary>
    public void Ask(OwnQuery own) =>
        Schedule((typeof(OwnQuery), Checksum.Append(0, state.Inspector.Machine.TextOf(own.Query.Span).Name)), () => own.Run(state, this));

    /// <summary>Runs a read of the state in the client's fair turn.</summary>
    public void Schedule(object client, Action read)
    {
        _ready.Add(client, read);
        ScheduleNext();
    }

    public void AnswerNext()
    {
        _isScheduled = false;
        var (client, next) = _ready.Next();
        var started = Time.GetTimestamp();
        next();
        if (_answer.Capacity > MaxReusedBytes)
            _answer = new();
        _ready.Charge(client, Time.GetElapsedTime(started));
        ScheduleNext();
    }

    /// <summary>Schedules the next query, unless the gateway has a backlog.</summary>
    public void ScheduleNext()
    {
        if (_isScheduled || _ready.Count == 0 || backlog.IsFull)
            return;
        _isScheduled = true;
        scheduleRun();
    }

    /// <summary>Wakes the queries that can be answered, and the overdue ones.</summary>
    public void OnExecuted()
    {
        if (_waiting.Count == 0)
            return;
        var now = Time.GetTimestamp();
        _waiting.RemoveAll(waiting =>
        {
            var isOver = CanAnswer(waiting.Ask) || Time.GetElapsedTime(waiting.Since, now) >= MaxWait;
            if (isOver)
                Wake(waiting.Ask, waiting.Asker);
            return isOver;
        });
    }

    private static void Wake(AskQuery ask, IActorRef asker) =>
        ask.Waiting!.End(ask.Query.Length, () => asker.Tell(ask with { Waiting = null }, ActorRefs.NoSender));

    private bool CanAnswer(AskQuery ask) =>
        ask.AtLeast <= state.Height && !(ask.ArrivedAt is { } time && state.AwaitsTimer(ask.Query.Span, time));

    private void MakeReady(AskQuery ask, IActorRef asker)
    {
        if (ask.Asker is ClientConnection connection)
            Members.Add(connection, ask, asker);
        else
            Schedule(ask.Asker, () => Reply(ask, asker, Answer(ask), _ready.HasItemsOf(ask.Asker)));
    }

    public (ReadOnlyMemory<byte> Result, QueryOutcome Outcome) Answer(AskQuery ask) => Answer(ask, state.GrantOf(ask.Client));

    public (ReadOnlyMemory<byte> Result, QueryOutcome Outcome) Answer(AskQuery ask, ClientGrant? grant)
    {
        if (state.TryCheckGrant(ask.Query.Span) is { } verdict)
            return (verdict, QueryOutcome.Answered);

        _answer.ResetWrittenCount();
        var began = Time.GetTimestamp();
        string? denial = null;
        byte[] result;
        try
        {
            using var mark = state.BeginQuery(grant, ask.Query.Span);
            if (state.Guard.IsBanned)
            {
                state.Guard.Reject(ask.Query.Span, _answer);
            }
            else if (ask.LatestDigest is null)
            {
                denial = state.QueryAs(grant, ask.Query.Span, _answer);
            }
            else if (!state.TryQueryLatest(ask.Client, ask.Query.Span, _answer, ask.ArrivedAt))
            {
                // The client orders the read, which is counted then.
                return (default, QueryOutcome.Behind);
            }

            state.Guard.ReadReturned();
            result = denial is null ? _answer.WrittenSpan.ToArray() : Encoding.UTF8.GetBytes(denial);
        }
        catch (Exception exception)
        {
            // Queries do not change the state. If even a lack of memory stopped the node, one client could stop all replicas.
            state.Guard.ReadReturned();
            Warn(exception);
            Count(ask, began, RequestOutcome.Failed);
            return (default, QueryOutcome.Failed);
        }

        state.NoteQuery(ask.Client, grant, ask.Query.Span, denial, _answer.WrittenSpan);
        Count(ask, began, denial is null ? null : RequestOutcome.Denied);
        return (result, denial is null ? QueryOutcome.Answered : QueryOutcome.Denied);
    }

    /// <summary>Without an outcome, the answer tells it.</summary>
    private void Count(AskQuery ask, long began, RequestOutcome? outcome)
    {
        if (counters.Requests is { Labels: var labels } requests)
            requests.Add(labels.IndexOf(ask.Query.Span), outcome ?? labels.OutcomeOf(_answer.WrittenSpan), Time.GetElapsedTime(began));
    }

    public void Reply(AskQuery ask, IActorRef asker, (ReadOnlyMemory<byte> Result, QueryOutcome Outcome) answer, bool isFollowed)
    {
        asker.Tell(new QueryAnswered(ask.Asker, ask.Id, state.Height, answer.Result)
        {
            Outcome = answer.Outcome,
            LatestDigest = ask.LatestDigest,
            IsFollowed = isFollowed,
        });
        backlog.Add(asker, answer.Result.Length);
    }

    private void Warn(Exception exception)
    {
        counters.QueryFailed();
        if (_warned is { } last && Time.GetElapsedTime(last) < BetweenWarnings)
            return;
        _warned = Time.GetTimestamp();
        log.Warning(exception, "the state machine failed to answer a query; further failures are counted, and logged once a minute");
    }

    private sealed record Waiting(AskQuery Ask, IActorRef Asker, long Since);
}

/// <summary>Asks the executor for a turn, in which <paramref name="Run"/> answers a query of the node's own host.</summary>
internal sealed record OwnQuery(ReadOnlyMemory<byte> Query, Action<ReplicatedState, QueryScheduler> Run);
