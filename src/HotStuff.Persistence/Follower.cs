using System.Threading.Channels;
using HotStuff.Client;

namespace HotStuff.Persistence;

/// <summary>Follows the chain with one query for all live streams, and wakes those whose index has grown. Idle without streams.</summary>
internal sealed class Follower(StoreClient store)
{
    private const int ReadsInFlight = 16;

    private static readonly TimeSpan DeletionInterval = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<(EventIndex, string Name), HashSet<Subscription>> _streams = [];
    private (CancellationTokenSource Stop, TaskCompletionSource Started)? _run;

    public Subscription Subscribe(EventIndex index, string name, long last)
    {
        lock (_lock)
        {
            if (_run is not { } run)
            {
                _run = run = (new CancellationTokenSource(), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
                _ = Task.Run(() => FollowAsync(run.Started, run.Stop.Token), CancellationToken.None);
            }

            var stream = new Subscription(run.Started.Task, last < long.MaxValue, ended => Unsubscribe((index, name), ended));
            _streams.TryAdd((index, name), []);
            _streams[(index, name)].Add(stream);
            return stream;
        }
    }

    /// <summary>Fails the current streams.</summary>
    private void Fail(Exception failure)
    {
        lock (_lock)
        {
            foreach (var stream in _streams.Values.SelectMany(streams => streams))
                stream.Fail(failure);
            _streams.Clear();
            StopIfIdle();
        }
    }

    private void Unsubscribe((EventIndex, string) key, Subscription stream)
    {
        lock (_lock)
        {
            if (_streams.TryGetValue(key, out var streams) && streams.Remove(stream) && streams.Count == 0)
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

    private async Task FollowAsync(TaskCompletionSource started, CancellationToken stop)
    {
        await using var atExit = store.Stopped.Register(() => Fail(new OperationCanceledException("the actor system has terminated")));
        try
        {
            var events = await EndAsync(EventIndex.All, "", stop);
            var ids = await EndAsync(EventIndex.Ids, "", stop);
            var history = store.History;
            started.TrySetResult();
            await await Task.WhenAny(
                FollowDeletionsAsync(events.Deletions, stop), FollowGrowthAsync(events.Position, ids.Position, history, stop));
        }
        catch (Exception failure)
        {
            lock (_lock)
            {
                // After this run was stopped, the streams are those of a later run.
                if (!stop.IsCancellationRequested)
                    Fail(failure);
            }
        }
    }

    private async Task FollowGrowthAsync(long offset, long ids, long history, CancellationToken stop)
    {
        var (poller, hasMore) = (new ChainPoller(store.Client), false);
        while (true)
        {
            var growth = StoreClient.Open(await poller.NextAsync(
                upTo => StoreClient.InSpace(store.Space, Growth().Number(upTo.Number)).ToArray(),
                hasMore,
                stop));
            store.RequireHistory(history);
            hasMore = growth.Flag();
            while (growth.HasMore)
            {
                var (index, name, end) = (growth.Index(), growth.Text(), growth.Number());
                (offset, ids) = (index == EventIndex.All ? end : offset, index == EventIndex.Ids ? end : ids);
                Wake(index, name, new IndexEnd(end, poller.UpTo), stop);
            }
        }

        WireWriter Growth() => StoreClient.Request(EventOperation.Growth, "").Number(offset).Number(ids);
    }

    // Growth shows only events that still exist. A stream with an upper bound must also learn of a last event that was deleted at once.
    private async Task FollowDeletionsAsync(long deletions, CancellationToken stop)
    {
        using var interval = new PeriodicTimer(DeletionInterval, store.Clock);
        while (await interval.WaitForNextTickAsync(stop))
        {
            var latest = BoundedIds().Count == 0 ? deletions : (await EndAsync(EventIndex.All, "", stop)).Deletions;
            if (latest == deletions)
                continue;
            deletions = latest;
            await Pipeline.RunAsync(
                BoundedIds(), ReadsInFlight, async id => Wake(EventIndex.ById, id, await EndAsync(EventIndex.ById, id, stop), stop));
        }
    }

    private List<string> BoundedIds()
    {
        lock (_lock)
            return [.. _streams.Where(entry => entry.Value.Any(stream => stream.IsBounded)).Select(entry => entry.Key.Name)];
    }

    private Task<IndexEnd> EndAsync(EventIndex index, string name, CancellationToken stop) =>
        new IndexReader(store, index, name, isLive: true).EndAsync(stop);

    private void Wake(EventIndex index, string name, IndexEnd end, CancellationToken stop)
    {
        lock (_lock)
        {
            stop.ThrowIfCancellationRequested();
            foreach (var stream in _streams.GetValueOrDefault((index, name)) ?? [])
                stream.Wake(end);
        }
    }

    internal sealed class Subscription(Task started, bool isBounded, Action<Subscription> unsubscribe) : IDisposable
    {
        // A slow stream needs only the highest end.
        private readonly Channel<IndexEnd> _ends =
            Channel.CreateBounded<IndexEnd>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

        private long _highest;

        /// <summary>All growth after this task completes is reported.</summary>
        public Task Started => started;

        public bool IsBounded => isBounded;

        public void Wake(IndexEnd end)
        {
            if (end.Position > _highest && _ends.Writer.TryWrite(end))
                _highest = end.Position;
        }

        public void Fail(Exception failure) => _ends.Writer.TryComplete(failure);

        public async Task<IndexEnd> NextAsync(CancellationToken cancellation)
        {
            // Unlike ReadAsync, this throws the follower's own exception.
            await _ends.Reader.WaitToReadAsync(cancellation);
            return await _ends.Reader.ReadAsync(cancellation);
        }

        public void Dispose() => unsubscribe(this);
    }
}
