using System.Runtime.CompilerServices;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Typed;

namespace HotStuff.Hosting;

/// <summary>
/// The one subscription that feeds all streams of a client. It runs while there is a stream, and keeps the latest pages. Thread-safe.
/// </summary>
#pragma warning disable CA1001 // The source has no timer, so it holds no resources.
internal sealed class SharedFeed
#pragma warning restore CA1001
{
    private const int MaxPages = 1024;
    private const int MaxBytes = 8 * 1024 * 1024;

    // Waking a stream costs tens of microseconds. This pause keeps all streams together to a small part of one core.
    private static readonly TimeSpan PausePerStream = TimeSpan.FromMicroseconds(500);
    private static readonly Backoff Pauses = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(2));

    // Clients with different grants may see different things.
    private static readonly ConditionalWeakTable<IHotStuffClient, SharedFeed> ByClient = [];
    private static readonly Lock Joining = new();

    private readonly Lock _lock = new();
    private readonly List<EventPage> _pages = [];
    private readonly CancellationTokenSource _unused = new();
    private readonly IHotStuffClient _client;
    private readonly FeedJson _records;
    private readonly SharedCall<ChangeReader> _findEnd;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The change before the first page. Null until the subscription is open.
    private ChangePosition? _start;
    private long _bytes;
    private int _streams;

    private SharedFeed(IHotStuffClient client, FeedJson records)
    {
        _client = client;
        _records = records;
        _findEnd = new SharedCall<ChangeReader>(() => OpenAsync(after: null, _unused.Token));
    }

    /// <summary>Adds a stream, which must call <see cref="Leave"/>.</summary>
    public static SharedFeed Join(IHotStuffClient client, FeedJson records)
    {
        lock (Joining)
        {
            if (!ByClient.TryGetValue(client, out var feed) || feed._streams == 0 || feed._changed.Task.IsFaulted)
            {
                feed = new SharedFeed(client, records);
                _ = feed.FollowAsync();
                ByClient.AddOrUpdate(client, feed);
            }

            feed._streams++;
            return feed;
        }
    }

    /// <summary>Returns a reader that starts with the next change. Finding that change takes a command, which callers share.</summary>
    public async Task<ChangeReader> OpenAtEndAsync(CancellationToken cancellation) =>
        (await _findEnd.RunAsync().WaitAsync(cancellation)).Copy();

    /// <summary>Returns a reader that starts after the position, which the replicas check unless the kept pages confirm it.</summary>
    public Task<ChangeReader> OpenAfterAsync(ChangePosition position, CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (KeptPosition(position.Number) is { } kept && Agree(position, kept))
                return Task.FromResult(ChangeReader.After(_client, position));
        }

        return OpenAsync(position, cancellation);
    }

    public void Leave()
    {
        lock (Joining)
        {
            if (--_streams == 0)
                _ = _unused.CancelAsync();
        }
    }

    /// <summary>
    /// Returns the page with the next change, or else a task that ends when there may be one. If both are null, the stream must read from
    /// the replicas. Only they can tell whether a position that differs from the kept one is of another history or of another filter.
    /// </summary>
    public (EventPage? Page, Task? Changed) FindAfter(ChangePosition position)
    {
        lock (_lock)
        {
            if (position.Number < _start?.Number)
                return (null, null);
            var index = _pages.FindLastIndex(page => page.After <= position.Number);
            if (index < 0 || position.Number >= _pages[index].Last.Number)
                return (null, _changed.Task);
            return Agree(position, KeptPosition(position.Number)!.Value) ? (_pages[index], null) : (null, null);
        }
    }

    // A position without a history is only a number.
    private static bool Agree(ChangePosition given, ChangePosition kept) => given.History == 0 || kept.History == 0 || given == kept;

    /// <summary>Returns the position of a change that is in the kept pages or directly before them.</summary>
    private ChangePosition? KeptPosition(long number) =>
        _pages.FindLast(page => page.After < number) is { } found && number <= found.Last.Number ? found.PositionOf(number)
        : number == _start?.Number ? _start
        : null;

    /// <summary>Opens a reader like <see cref="ChangeReader.OpenAsync"/>, and waits for the end of an outage.</summary>
    private async Task<ChangeReader> OpenAsync(ChangePosition? after, CancellationToken cancellation)
    {
        for (var pause = Pauses.First; ; pause = Pauses.After(pause))
        {
            try
            {
                return await ChangeReader.OpenAsync(_client, after, cancellation);
            }
            catch (HotStuffClientException failure) when (Submitter.IsTransient(failure))
            {
                await Task.Delay(pause, cancellation);
            }
        }
    }

    private async Task FollowAsync()
    {
        await CallerContext.LeaveAsync();
        try
        {
            var reader = await OpenAtEndAsync(_unused.Token);
            Publish(reader.Position, page: null);
            while (true)
            {
                var page = new EventPage(await reader.NextAsync(_unused.Token), _records);
                Publish(start: null, page);
                if (!reader.HasMore)
                    await Task.Delay(PausePerStream * Volatile.Read(ref _streams), _unused.Token);
            }
        }
        catch (OperationCanceledException) when (_unused.IsCancellationRequested)
        {
            // The last stream has left.
        }
#pragma warning disable CA1031 // The streams rethrow it.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            _changed.SetException(failure);
        }
    }

    private void Publish(ChangePosition? start, EventPage? page)
    {
        lock (_lock)
        {
            _start ??= start;
            if (page is not null)
            {
                _pages.Add(page);
                _bytes += page.Text.Length;
            }

            while (_pages.Count > MaxPages || (_pages.Count > 1 && _bytes > MaxBytes))
            {
                _start = _pages[0].Last;
                _bytes -= _pages[0].Text.Length;
                _pages.RemoveAt(0);
            }

            _changed.SetResult();
            _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }
}
