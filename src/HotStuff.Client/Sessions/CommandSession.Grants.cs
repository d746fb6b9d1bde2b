using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <content>Grants. On chains with authorities, each session presents one before its first command.</content>
internal sealed partial class CommandSession
{
    // Replicas limit the grants per block.
    private const int MaxAttempts = 10;

    /// <summary>Presents the grant again after a denied query: the session may have expired, which only a command detects.</summary>
    /// <returns>Whether to retry the query.</returns>
    public async Task<bool> UseGrantAgainAsync(HotStuffClientException denied, CancellationToken cancellation)
    {
        if (_options.Credentials is not { } credentials || !IsDenied(denied, RightsCommand.NoGrant))
            return false;
        var session = _identity;
        Task begun;
        lock (_lock)
        {
            RenewAfterIdle();
            begun = _isBeginning ? Begun : Task.CompletedTask;
        }

        await WaitForSessionAsync(begun, cancellation);
        if (session != _identity)
            return true;
        try
        {
            await SubmitAsync(credentials.UseIn(Committee.Chain, Client), cancellation);
        }
        catch (HotStuffClientException exception) when (exception.Reason == ClientFailure.SessionExpired)
        {
            // The thread that reported the expiry begins the next session before releasing the lock.
            lock (_lock)
                begun = Begun;
            await WaitForSessionAsync(begun, cancellation);
        }

        return true;
    }

    /// <summary>Bounds the wait for <see cref="Begun"/>, because each attempt to present the grant may take a full timeout.</summary>
    public async Task WaitForSessionAsync(Task begun, CancellationToken cancellation)
    {
        try
        {
            await begun.WaitAsync(ClientOptions.ForTimer(_options.OverallTimeout), _time, cancellation);
        }
        catch (TimeoutException)
        {
            throw Failures.LateGrant();
        }
    }

    /// <summary>Presents a new session's grant. Commands wait, because they could overtake it. Requires the lock.</summary>
    private void UseGrant(ClientIdentity identity)
    {
        if (_options.Credentials is not { } credentials)
            return;
        _isBeginning = true;
        Begun = UseGrantAsync(identity, credentials);
        Observe(Begun);
    }

    private async Task UseGrantAsync(ClientIdentity identity, ClientCredentials credentials)
    {
        for (var attempt = 1; ; attempt++)
        {
            var completion = new TaskCompletionSource<CommandResult>(TaskCreationOptions.RunContinuationsAsynchronously);
            lock (_lock)
            {
                if (identity != _identity || _ended is not null)
                    return;
                Append(credentials.UseIn(Committee.Chain, identity.Client), completion, tag: 0, index: 0);
                ScheduleFlush();
            }

            try
            {
                await completion.Task;
                ReleaseWaiting(identity);
                return;
            }
            catch (HotStuffClientException problem) when (
                attempt < MaxAttempts && (problem.Reason != ClientFailure.Denied || IsDenied(problem, RightsCommand.TooManyGrants)))
            {
                // The answer was lost, or the block had too many grants.
            }
            catch
            {
                ReleaseWaiting(identity);
                throw;
            }
        }
    }

    // ConnectAsync awaits the first session. When a later one fails, so do its commands.
    private static void Observe(Task begun) => _ = begun.ContinueWith(
        failed => _ = failed.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);

    private static bool IsDenied(HotStuffClientException problem, string reason) =>
        problem.Reason == ClientFailure.Denied && problem.Message.EndsWith(reason, StringComparison.Ordinal);

    private void ReleaseWaiting(ClientIdentity identity)
    {
        lock (_lock)
        {
            if (identity != _identity)
                return;
            _isBeginning = false;
            Admit();
            Flush();
        }
    }
}
