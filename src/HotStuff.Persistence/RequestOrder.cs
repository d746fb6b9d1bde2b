namespace HotStuff.Persistence;

/// <summary>
/// Runs the requests of each persistence id one after another. Concurrent commands execute in any order, and a restarted actor must recover
/// the write that it still had in flight. Akka's call timeout cancels each request, which bounds the wait.
/// </summary>
internal sealed class RequestOrder
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Task> _last = [];

    /// <summary>Waits for the id's earlier requests. Dispose the result to admit the next one.</summary>
    public async ValueTask<IDisposable> EnterAsync(string id)
    {
        var entry = new Entry(this, id);
        Task previous;
        lock (_lock)
            (previous, _last[id]) = (_last.GetValueOrDefault(id, Task.CompletedTask), entry.Task);
        await previous;
        return entry;
    }

    private sealed class Entry(RequestOrder order, string id)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), IDisposable
    {
        public void Dispose()
        {
            lock (order._lock)
            {
                if (order._last[id] == Task)
                    order._last.Remove(id);
            }

            SetResult();
        }
    }
}
