namespace HotStuff.Cluster;

/// <summary>Loops that run until the node stops. Disposal cancels them and waits for them.</summary>
internal sealed class BackgroundTasks(HostRuntime runtime) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _tasks = [];

    public void Start(Func<CancellationToken, Task> run) => _tasks.Add(run(_stopping.Token));

    public async ValueTask DisposeAsync()
    {
        await runtime.CancelAsync(_stopping);
        await Task.WhenAll(_tasks);
        _stopping.Dispose();
    }
}
