namespace HotStuff.Persistence;

/// <summary>
/// Runs the requests of each persistence id one after another. Concurrent commands execute in any order, and a restarted actor must recover
/// the write that it still had in flight. Akka's call timeout cancels each request, which bounds the wait.
/// </summary>
internal sealed class RequestOrder
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Entry> _last = [];

    /// <summary>Waits for the id's earlier requests, but consecutive shared ones run together. Dispose the result once.</summary>
    public async ValueTask<IDisposable> EnterAsync(string id, bool isShared = false)
    {
        Entry entry;
        lock (_lock)
        {
            var last = _last.GetValueOrDefault(id);
            _last[id] = entry = isShared && last is { IsShared: true } ? last : new(this, id, isShared, last?.Task ?? Task.CompletedTask);
            entry.Requests++;
        }

        await entry.Previous;
        return entry;
    }

    private sealed class Entry(RequestOrder order, string id, bool isShared, Task previous)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), IDisposable
    {
        public bool IsShared => isShared;

        public Task Previous => previous;

        public int Requests { get; set; }

        public void Dispose()
        {
            lock (order._lock)
            {
                if (--Requests > 0)
                    return;
                if (order._last[id] == this)
                    order._last.Remove(id);
            }

            SetResult();
        }
    }
}
