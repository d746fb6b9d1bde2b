namespace HotStuff.Client;

/// <summary>Tells a health check whether a client reaches the f+1 replicas that a request needs. Thread-safe.</summary>
/// <remarks>It connects a client that nobody has used yet, because a host that is not ready gets no requests.</remarks>
internal sealed class ReachCheck(ReconnectingClient client)
{
    // Anyone may call a health check, so its callers share one attempt to connect, and start at most one in this time.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    // From the start of an attempt. It lets the first check of a healthy host succeed.
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly TimeProvider _time = client.Options.TimeProvider;
    private (Task Done, Task Waited, long At)? _attempt;
    private volatile string? _failure = "it is still connecting";

    /// <summary>Null for a client of another kind, such as one in memory.</summary>
    public static ReachCheck? Of(IHotStuffClient? client) =>
        ClientCapabilities.Of(client).Reconnecting is { } own ? new ReachCheck(own) : null;

    /// <summary>Null if enough replicas are connected. Otherwise it names the missing ones, each with its reason.</summary>
    public async Task<string?> WhyTooFewAsync()
    {
        await CallerContext.LeaveAsync();
        if (client.Connected is null)
            await StartOrJoin().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return client.Connected is { } connected ? connected.WhyTooFewReplicas : _failure;
    }

    private Task StartOrJoin()
    {
        lock (_lock)
        {
            if (_attempt is not var (done, _, at) || (done.IsCompleted && _time.GetElapsedTime(at) >= Interval))
            {
                var connecting = ConnectAsync();
                _attempt = (connecting, connecting.WaitAsync(MaxWait, _time), _time.GetTimestamp());
            }

            return _attempt.Value.Waited;
        }
    }

    private async Task ConnectAsync()
    {
        try
        {
            await client.UseAsync(Task.FromResult, CancellationToken.None);
            _failure = null;
        }
        catch (Exception failure) when (failure is HotStuffException or ArgumentException)
        {
            // Replicas that deny a grant were reached. The GrantCheck reports that.
            _failure = failure is HotStuffClientException { Reason: ClientFailure.Denied } ? null : failure.Message;
        }
    }
}
