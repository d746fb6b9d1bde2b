using Akka.Actor;
using HotStuff.Client;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using Failures = HotStuff.Client.Sessions.Failures;

namespace HotStuff.Cluster;

/// <summary>Passes the queries of a node's own host to its executor (docs/internals/reads.md, "Observers"). Thread-safe.</summary>
internal sealed class OwnReplica(
    IActorRef executor, KnownEpochs epochs, ExecutedHeight executed, BlockChecksums checksums, NodeObserver node, TimeProvider time)
    : IOwnReplica
{
    /// <summary>The queries that may wait for the executor. Those that wait for a block do not count.</summary>
    public const int MaxQueued = 1024;

    // A report passes through several actors. While the next one is on its way, a query takes the last one if it is this recent.
    private static readonly TimeSpan MaxReportAge = TimeSpan.FromSeconds(1);

    private volatile OwnRole? _role;
    private volatile Report? _report;
    private int _queued;

    public bool IsObserver => Role.Observer is not null;

    public Height Height => executed.Value;

    public EpochChain Epochs => epochs.Chain;

    private OwnRole Role => epochs.Now is var known && _role is { } role && role.Epochs == known.Chain ? role : _role = OwnRole.Of(known);

    public ClientGrant? CallerFor(ClientGrant? grant) => Role.CallerFor(grant);

    public string? WhyUnreadable(ClientGrant? grant) => FailureFor(Role, grant)?.Message ?? WhyWait(Role);

    public async Task<OwnAnswer> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, ClientGrant? grant, CancellationToken cancellation)
    {
        Client.Sessions.QuerySender.RequireRoom(query, Epochs.Latest.Limits);
        while (true)
        {
            await WhenReadableAsync(atLeast, grant, cancellation);
            if (await RunAsync(query, atLeast, grant, cancellation) is { } answer)
                return answer;
        }
    }

    public async Task WhenReadableAsync(Height atLeast, ClientGrant? grant, CancellationToken cancellation)
    {
        while (true)
        {
            var (written, role) = (executed.NextWrite(), Role);
            if (FailureFor(role, grant) is { } failure)
                throw failure;
            if (WhyWait(role) is null && Height >= atLeast)
                return;
            await written.WaitAsync(cancellation);
        }
    }

    /// <summary>An obstacle that waiting is unlikely to remove.</summary>
    private HotStuffClientException? FailureFor(OwnRole role, ClientGrant? grant)
    {
        if (checksums.DivergedAt is { } diverged)
            return Failures.Unavailable($"this host's replica diverged from the validators at block {diverged.Number}");
        if (epochs.Now.IsRemoved)
            return Failures.Unavailable("this host's replica was removed from the chain, so its state is out of date");
        if (grant is not null || role is { JoinedAt: null } or { Observer: not null } || Epochs.Latest.Limits.Authorities is null)
            return null;
        // A denial would end the host's subscriptions, and with a failed BackgroundService the process of the new validator.
        return role.WasPromoted
            ? Failures.Unavailable("this host's replica has become a validator: give the host its key and grant, and restart it")
            : Failures.Denied(RightsCommand.NoGrant);
    }

    /// <summary>A state from before the node joined would answer that almost nothing exists.</summary>
    private string? WhyWait(OwnRole role) =>
        executed.IsStateMissing ? "this host's replica is fetching its state from the validators"
        : !(Height >= role.JoinedAt) ? $"this host's replica is at height {Height.Number}, and has not caught up with its first epoch"
        : null;

    /// <summary>Null if the state or the role has changed before the query's turn.</summary>
    private async Task<OwnAnswer?> RunAsync(ReadOnlyMemory<byte> query, Height atLeast, ClientGrant? grant, CancellationToken cancellation)
    {
        if (Interlocked.Increment(ref _queued) > MaxQueued)
        {
            Interlocked.Decrement(ref _queued);
            throw Failures.TooManyOwnQueries(MaxQueued);
        }

        var following = IsFollowingAsync();
        var turn = new TaskCompletionSource<Outcome?>(TaskCreationOptions.RunContinuationsAsynchronously);
        executor.Tell(new OwnQuery(query, (state, scheduler) =>
        {
            Interlocked.Decrement(ref _queued);
            var role = Role;
            if (cancellation.IsCancellationRequested || state.Height < atLeast || WhyUnreadable(grant) is not null)
            {
                turn.SetResult(null);
                return;
            }

            var caller = state.Owners is { } owners ? role.CallerFor(grant)?.BoundTo(owners) : null;
            var (result, kind) = scheduler.Answer(new AskQuery(this, Id: 0, query), caller);
            turn.SetResult(new Outcome(kind, new OwnAnswer(result, state.Height, state.Last?.Time, IsFollowing: false)));
        }), ActorRefs.NoSender);

        var outcome = await turn.Task.WaitAsync(cancellation);
        cancellation.ThrowIfCancellationRequested();
        return outcome switch
        {
            null => null,
            { Kind: QueryOutcome.Denied } => throw Failures.Denied(outcome.Answer.Result.Span),
            { Kind: not QueryOutcome.Answered } => throw Failures.OwnQuery(),
            { Answer.Result.Length: > ExecutionRules.MaxAnswerBytes } => throw Failures.AnswerTooLarge(),
            _ => outcome.Answer with { IsFollowing = await following },
        };
    }

    private Task<bool> IsFollowingAsync()
    {
        var (last, next) = (_report, LookAsync());
        return !next.IsCompleted && last is not null && time.GetElapsedTime(last.At) < MaxReportAge ? Task.FromResult(last.IsReady) : next;

        async Task<bool> LookAsync() => (_report = new((await node.LookAsync()).IsWorking, time.GetTimestamp())).IsReady;
    }

    private sealed record Report(bool IsReady, long At);

    private sealed record Outcome(QueryOutcome Kind, OwnAnswer Answer);
}
