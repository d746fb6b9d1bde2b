using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>Begins a client's sessions, and replaces one that has expired, may have expired while idle, or has an old grant.</summary>
/// <remarks>Callers hold <paramref name="gate"/>, the lock of <see cref="CommandPipeline"/>.</remarks>
internal sealed class SessionLifecycle(
    ClientOptions options,
    Lock gate,
    LinkPool links,
    ChainHeights heights,
    QuerySender queries,
    CommandWindow window,
    CommandBatcher batcher,
    AdmissionQueue admission,
    GrantPresenter grants)
{
    private readonly TimeProvider _time = options.TimeProvider;
    private long _usedAt;
    private (Task Done, Epoch Epoch) _presented = (Task.CompletedTask, default);
    private (long Since, TaskCompletionSource Done)? _draining;

    /// <summary>Completes when the session may submit commands, or fails with the replicas' reason.</summary>
    public Task Begun { get; private set; } = Task.CompletedTask;

    /// <summary>The grant of the current session; null without credentials, and before the first session.</summary>
    public GrantedKey? Grant { get; private set; }

    // A later epoch may have the authority of a grant that was denied.
    private bool HasOldGrant => Grant is not null
        && (Grant != options.Credentials?.File.InUse || (_presented.Done.IsFaulted && _presented.Epoch < links.Current.Epoch));

    public void Begin(ClientIdentity identity)
    {
        EndDraining();
        batcher.SwitchTo(identity);
        _usedAt = _time.GetTimestamp();
        admission.IsPaused = false;
        Grant = options.Credentials?.File.InUse;
        Begun = Grant is null ? Task.CompletedTask : Observed(grants.PresentAsync(identity, Grant));
        _presented = (Begun, links.Current.Epoch);
    }

    /// <summary>Records the timestamp of a reply, which shows that the replicas still served the session.</summary>
    public void RecordUse(long timestamp) => _usedAt = Math.Max(_usedAt, timestamp);

    /// <summary>
    /// Replaces a session that replicas no longer serve. Commands in flight fail: they may have executed, so resending is unsafe.
    /// </summary>
    public void Renew(Deliveries deliveries)
    {
        options.Runtime.Reached(RarePath.SessionExpired);
        batcher.FailAll(ClientFailure.SessionExpired, deliveries);
        BeginNext();
    }

    /// <summary>Ends the session without a successor, so that all further commands fail.</summary>
    public void Close(HotStuffClientException reason) => admission.ClosedBy ??= reason;

    /// <summary>
    /// Renews an idle session that replicas may have evicted. New commands wait. None is in flight, so none executes twice.
    /// </summary>
    public void RenewIfIdle()
    {
        if (admission.IsPaused || !window.IsEmpty || _time.GetElapsedTime(_usedAt) < options.Sessions.MaxIdle)
            return;
        admission.IsPaused = true;
        Begun = Observed(RenewAfterIdleAsync(Task.CompletedTask));
    }

    /// <summary>
    /// Begins a session for a renewed grant, because a session cannot change its owner. New commands wait for those in flight, so that
    /// none loses its result. Call it periodically.
    /// </summary>
    public void RenewIfGrantIsOld(Deliveries deliveries)
    {
        if (HasOldGrant && !admission.IsPaused && admission.ClosedBy is null)
        {
            admission.IsPaused = true;
            _draining = (_time.GetTimestamp(), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            Begun = Observed(RenewAfterIdleAsync(_draining.Value.Done.Task));
        }

        if (_draining is var (since, _) && (window.IsEmpty || _time.GetElapsedTime(since) >= options.OverallTimeout))
        {
            batcher.FailAll(ClientFailure.SessionExpired, deliveries);
            EndDraining();
        }
    }

    // Only the first session is always awaited, by ConnectAsync. When a later one fails, so do its commands.
    private static Task Observed(Task begun)
    {
        _ = ObserveAsync();
        return begun;

        async Task ObserveAsync()
        {
            await CallerContext.LeaveAsync();
            await begun.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private void EndDraining()
    {
        _draining?.Done.SetResult();
        _draining = null;
    }

    private async Task RenewAfterIdleAsync(Task drained)
    {
        await CallerContext.LeaveAsync();
        var idle = batcher.Identity;
        await drained;
        try
        {
            await queries.AskHeightsAsync(TakeHeights);
        }
        catch (HotStuffClientException)
        {
            // Too few replicas are reachable. Waiting commands are sent later, or time out.
        }

        Task begun;
        lock (gate)
        {
            if (admission.ClosedBy is not null)
                return;
            // A salvage may have begun another session meanwhile. It must stay, because it can have commands in flight.
            begun = batcher.Identity == idle ? ResumeAfterIdle() : Begun;
        }

        await begun;
    }

    private Task ResumeAfterIdle()
    {
        admission.IsPaused = false;
        _usedAt = _time.GetTimestamp();
        // If the chain has not advanced, the session cannot have been evicted.
        var isOver = heights.Known != window.Executed || HasOldGrant;
        if (isOver)
            BeginNext();
        admission.Admit();
        return isOver ? Begun : Task.CompletedTask;
    }

    /// <summary>Records reported heights; true if they suffice.</summary>
    private bool TakeHeights(EpochLinks replicas, IReadOnlyList<NodeStatus?> statuses)
    {
        lock (gate)
        {
            if (admission.ClosedBy is not null)
                return true;
            if (replicas != links.Current)
                return false;
            var stated = 0;
            for (var position = 0; position < statuses.Count; position++)
            {
                if (statuses[position] is not { } status || status.Epoch < replicas.Epoch)
                    continue;
                heights.Report(position, status.Committed);
                stated++;
            }

            return stated >= replicas.Committee.MinWitnesses;
        }
    }

    /// <summary>Requires that all commands are decided.</summary>
    private void BeginNext()
    {
        window.Restart();
        var old = batcher.Identity;
        Begin(new ClientIdentity(options, heights));
        old?.Dispose();
        // Answers to linearizable queries name the session, also for a client that sends no commands.
        batcher.OpenSession();
    }
}
