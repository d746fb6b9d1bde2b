using HotStuff.Signer;

namespace HotStuff.Cluster;

/// <summary>Stops a node once, on request or after a failure. Thread-safe.</summary>
internal sealed class NodeShutdown(SignerLink? signer, HostRuntime runtime)
{
    private readonly TaskCompletionSource<Func<ValueTask>[]> _steps = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<NodeExit> _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _hasBegun;
    private volatile bool _isAnnounced;

    public Task<NodeExit> WhenStopped => _stopped.Task;

    public bool HasBegun => Volatile.Read(ref _hasBegun) != 0;

    /// <summary>Whether the node's status says that it is stopping.</summary>
    public bool IsAnnounced => _isAnnounced || HasBegun;

    /// <summary>Whether the stop was requested, and no step has failed so far. Only the steps may read it.</summary>
    public bool IsClean { get; private set; }

    public void Announce() => _isAnnounced = true;

    /// <summary>
    /// Sets the steps that close the node, in order. Call it when start-up has ended, even by failing: a shutdown waits until then, so that
    /// it misses no resource.
    /// </summary>
    public void SetSteps(params Func<ValueTask>[] steps) => _steps.SetResult(steps);

    /// <summary>Begins the shutdown. <paramref name="failure"/> is null for a requested stop.</summary>
    public void Begin(string? failure)
    {
        if (Interlocked.Exchange(ref _hasBegun, 1) != 0)
            return;
        // End the waits for the signer. Actors that are blocked on an unavailable signer could not stop otherwise.
        signer?.StopWaiting();
        // This task is not awaited. Callers await WhenStopped.
        _ = runtime.Run(() => RunStepsAsync(failure));
    }

    private async Task RunStepsAsync(string? failure)
    {
        foreach (var step in await _steps.Task)
        {
            try
            {
                IsClean = failure is null;
                await step();
            }
            catch (Exception exception)
            {
                // Keep closing the rest, and report the first failure.
                failure ??= $"shutdown did not close everything: {exception.Message}";
            }
        }

        _stopped.TrySetResult(new NodeExit(failure));
    }
}
