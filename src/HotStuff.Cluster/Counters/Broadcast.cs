using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace HotStuff.Cluster;

/// <summary>Publishes items to watchers. A slow watcher loses its oldest items and delays no others. Thread-safe.</summary>
/// <param name="remembered">Recent items kept for new watchers, 0 or more.</param>
/// <param name="backlog">Queue limit per watcher, 1 or more; raised to <paramref name="remembered"/> if lower.</param>
internal sealed class Broadcast<T>(int remembered, int backlog = 1024)
{
    private readonly Lock _lock = new();
    private readonly Queue<T> _latest = new();
    private readonly List<Channel<T>> _watchers = [];
    private bool _isComplete;

    /// <summary>Called on a watcher's thread after it has been added.</summary>
    internal Action? WatcherAdded { get; set; }

    /// <summary>Whether there are watchers.</summary>
    public bool IsWatched
    {
        get
        {
            lock (_lock)
                return _watchers.Count > 0;
        }
    }

    /// <summary>Sends an item to all watchers.</summary>
    public void Publish(T item)
    {
        lock (_lock)
        {
            _latest.Enqueue(item);
            if (_latest.Count > remembered)
                _latest.Dequeue();
            foreach (var watcher in _watchers)
                watcher.Writer.TryWrite(item);
        }
    }

    internal IReadOnlyList<T> Latest(int count)
    {
        lock (_lock)
            return [.. _latest.TakeLast(count)];
    }

    /// <summary>Ends all watchers' streams.</summary>
    public void Complete()
    {
        lock (_lock)
        {
            _isComplete = true;
            foreach (var watcher in _watchers)
                watcher.Writer.TryComplete();
        }
    }

    /// <summary>Yields up to <paramref name="past"/> recent items, then each new one.</summary>
    public async IAsyncEnumerable<T> WatchAsync(int past, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var watcher = Channel.CreateBounded<T>(
            new BoundedChannelOptions(Math.Max(backlog, remembered)) { FullMode = BoundedChannelFullMode.DropOldest });
        lock (_lock)
        {
            foreach (var item in _latest.TakeLast(past))
                watcher.Writer.TryWrite(item);
            if (_isComplete)
                watcher.Writer.TryComplete();
            else
                _watchers.Add(watcher);
        }

        try
        {
            WatcherAdded?.Invoke();
            // ReadAllAsync would continue on the thread pool, and so leave a simulation.
            while (await watcher.Reader.WaitToReadAsync(cancellation))
            {
                while (watcher.Reader.TryRead(out var item))
                    yield return item;
            }
        }
        finally
        {
            lock (_lock)
                _watchers.Remove(watcher);
        }
    }
}
