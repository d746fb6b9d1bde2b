using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>Tells a health check whether a client's grant is still valid. Only the replicas know of a revocation. Thread-safe.</summary>
internal sealed class GrantCheck(ReconnectingClient client, ClientCredentials credentials)
{
    // Anyone may call a health check, so its callers share one request, and reuse the result for this long.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    // Kubernetes gives a probe one second.
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly TimeProvider _time = credentials.File.Time;
    private (Task Done, ClientGrant Grant, long At)? _asked;
    private (ClientGrant? Grant, string? Denial) _verdict;

    /// <summary>Null for a client without a grant.</summary>
    public static GrantCheck? Of(IHotStuffClient? client) =>
        ClientCapabilities.Of(client).Reconnecting is { Options.Credentials: { } credentials } own
            ? new GrantCheck(own, credentials)
            : null;

    /// <summary>Null unless the grant is known to be invalid. While the replicas do not answer, their last verdict stands.</summary>
    public async Task<string?> WhyInvalidAsync()
    {
        await CallerContext.LeaveAsync();
        var (granted, validity) = credentials.File.Poll();
        var (grant, now) = (granted.Grant, _time.GetUtcNow());
        if (!validity.Contains(now))
            return $"the grant of {grant.Name} {validity.ProblemAt(now)}";

        Task asked;
        lock (_lock)
        {
            if (_asked is not var (done, about, at) || (done.IsCompleted && (about != grant || _time.GetElapsedTime(at) >= Interval)))
                _asked = (AskAsync(grant), grant, _time.GetTimestamp());
            asked = _asked.Value.Done;
        }

        await asked.WaitAsync(MaxWait, _time, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        lock (_lock)
            return _verdict.Grant == grant ? _verdict.Denial : null;
    }

    private async Task AskAsync(ClientGrant grant)
    {
        string? denial;
        try
        {
            var answer = await client.UseAsync(
                connected => connected.QueryAsync(RightsCommand.CheckGrant(grant), Height.Genesis, CancellationToken.None),
                CancellationToken.None);
            denial = RightsCommand.DenialIn(answer.Result.Span);
        }
        catch (HotStuffClientException failure)
        {
            // Connecting presents the grant.
            if (failure.Reason != ClientFailure.Denied)
                return;
            denial = failure.Message;
        }

        lock (_lock)
            _verdict = (grant, denial);
    }
}
