using System.Threading.Channels;
using HotStuff.Client;

namespace HotStuff.Persistence;

/// <summary>Follows the chain with one query for all live streams, and wakes those whose index has grown. Idle without streams.</summary>
internal sealed class Follower(StoreClient store)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<(EventIndex, string), HashSet<Channel<IndexEnd>>> _streams = [];
    private (CancellationTokenSource Stop, TaskCompletionSource Started)? _run;

    public Subscription Subscribe(EventIndex index, string name)
    {
        // A slow stream needs only the latest end.
        var ends = Channel.CreateBounded<IndexEnd>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
        lock (_lock)
        {
            _streams.TryAdd((index, name), []);
            _streams[(index, name)].Add(ends);
            if (_run is not { } run)
            {
                _run = run = (new CancellationTokenSource(), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
                _ = Task.Run(() => FollowAsync(run.Started, run.Stop.Token), CancellationToken.None);
            }

            return new Subscription(run.Started.Task, ends, () => Unsubscribe((index, name), ends));
        }
    }

    /// <summary>Fails the current streams.</summary>
    public void Fail(Exception failure)
    {
        lock (_lock)
        {
            foreach (var stream in _streams.Values.SelectMany(streams => streams))
                stream.Writer.TryComplete(failure);
            _streams.Clear();
            StopIfIdle();
        }
    }

    private void Unsubscribe((EventIndex, string) key, Channel<IndexEnd> ends)
    {
        lock (_lock)
        {
            if (_streams.TryGetValue(key, out var streams) && streams.Remove(ends) && streams.Count == 0)
                _streams.Remove(key);
            StopIfIdle();
        }
    }

    private void StopIfIdle()
    {
        if (_streams.Count > 0 || _run is not { } run)
            return;
        _run = null;
        run.Started.TrySetResult();
        _ = run.Stop.CancelAsync();
    }

    private async Task FollowAsync(TaskCompletionSource started, CancellationToken idle)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(idle, store.Stopped);
        try
        {
            var offset = (await new IndexReader(store, EventIndex.All, "", isLive: true).EndAsync(stop.Token)).Position;
            var ids = (await new IndexReader(store, EventIndex.Ids, "", isLive: true).EndAsync(stop.Token)).Position;
            started.TrySetResult();
            var (poller, hasMore) = (new ChainPoller(store.Client), false);
            while (true)
            {
                var growth = StoreClient.Open(await poller.NextAsync(
                    upTo => store.Request(EventOperation.Growth, "").Number(offset).Number(ids).Number(upTo.Number).Span.ToArray(),
                    hasMore,
                    stop.Token));
                hasMore = growth.Flag();
                lock (_lock)
                {
                    idle.ThrowIfCancellationRequested();
                    while (growth.HasMore)
                    {
                        var (index, name, end) = (growth.Index(), growth.Text(), growth.Number());
                        (offset, ids) = (index == EventIndex.All ? end : offset, index == EventIndex.Ids ? end : ids);
                        foreach (var stream in _streams.GetValueOrDefault((index, name)) ?? [])
                            stream.Writer.TryWrite(new IndexEnd(end, poller.UpTo));
                    }
                }
            }
        }
        catch (Exception failure)
        {
            lock (_lock)
            {
                // After this run was stopped, the streams are those of a later run.
                if (!idle.IsCancellationRequested)
                    Fail(failure);
            }
        }
    }

    internal sealed class Subscription(Task started, ChannelReader<IndexEnd> ends, Action unsubscribe) : IDisposable
    {
        /// <summary>All growth after this task completes is reported.</summary>
        public Task Started => started;

        public async Task<IndexEnd> NextAsync(CancellationToken cancellation)
        {
            // Unlike ReadAsync, this throws the follower's own exception.
            await ends.WaitToReadAsync(cancellation);
            return await ends.ReadAsync(cancellation);
        }

        public void Dispose() => unsubscribe();
    }
}
