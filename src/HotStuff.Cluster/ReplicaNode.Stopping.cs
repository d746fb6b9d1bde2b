namespace HotStuff.Cluster;

/// <content>Shutdown.</content>
public sealed partial class ReplicaNode
{
    /// <summary>Marks the status as stopping, while the services above the node shut down first.</summary>
    internal void SayItStops() => _saysItStops = true;

    /// <summary>Stops the node, once. <paramref name="failure"/> is null for a requested stop.</summary>
    private void End(string? failure)
    {
        if (Interlocked.Exchange(ref _stopping, 1) != 0)
            return;
        // Actors blocked on an unavailable signer could not stop.
        _signer?.StopWaiting();
        // Callers await WhenStopped instead.
        _ = Task.Run(async () =>
        {
            // Start-up must finish before its resources can be closed.
            await _begun.Task;
            Func<ValueTask>[] closing = [EndBackgroundAsync, CloseListenerAsync, LeaveOpsAsync, EndActorsAsync, CloseStoreAsync];
            foreach (var close in closing)
            {
                try
                {
                    await close();
                }
                catch (Exception exception)
                {
                    // Keep closing the rest, and report the first failure.
                    failure ??= $"shutdown did not close everything: {exception.Message}";
                }
            }

            _stopped.TrySetResult(new NodeExit(failure));
        });
    }

    private async ValueTask EndBackgroundAsync()
    {
        await _ending.CancelAsync();
        await _background;
        _ending.Dispose();
    }

    private ValueTask CloseListenerAsync() => _listener?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async ValueTask LeaveOpsAsync()
    {
        if (Ops is { } ops)
            await ops.LeaveAsync();
    }

    private async ValueTask EndActorsAsync()
    {
        await AkkaLogs.DrainAsync(_system);
        await _system.Terminate();
    }

    private ValueTask CloseStoreAsync()
    {
        _stored?.Dispose();
        _store.Dispose();
        _recorder?.Dispose();
        return ValueTask.CompletedTask;
    }
}
