using HotStuff.Web;

namespace HotStuff.Hosting;

/// <summary>Refreshes the meter periodically: the host's collectors read at any time and cannot wait for the replica.</summary>
internal sealed class ReplicaMetrics : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _ended = new();
    private readonly NodeMetrics? _own;
    private readonly Task _refreshing;

    /// <summary>Reuses the HTTP port's instruments, if any.</summary>
    public ReplicaMetrics(ReplicaNode node, NodeServices services, NodeObserver observer)
    {
        if (services.Metrics is null)
            _own = new NodeMetrics(node, observer, () => 0);
        _refreshing = RefreshAsync(services.Metrics ?? _own!, _ended.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _refreshing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _own?.Dispose();
        _ended.Dispose();
    }

    private static async Task RefreshAsync(NodeMetrics metrics, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(Interval);
        do
        {
            // If the replica has failed, its closed store throws, which ends this loop.
            if (metrics.IsObserved)
                await metrics.RefreshAsync();
        }
        while (await timer.WaitForNextTickAsync(cancellationToken));
    }
}
