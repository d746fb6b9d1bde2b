using System.Runtime.CompilerServices;
using HotStuff.Consensus;

namespace HotStuff.Persistence;

/// <summary>A position in an index, and a height at which replicas have it.</summary>
/// <remarks>The other fields are those of <see cref="EventOperation.End"/>. For an id, the first is its highest deleted number.</remarks>
internal readonly record struct IndexEnd(long Position, Height Height, long Deletions = 0, long Saves = 0);

/// <summary>An entry of an index. The index of ids has only the id.</summary>
internal sealed record IndexEntry(string Id, long Sequence, EventRecord Record, long History);

/// <summary>Reads one index in pages. A live reader waits out an outage, and any other fails after the client's timeout.</summary>
internal sealed class IndexReader(StoreClient store, EventIndex index, string name, bool isLive = false)
{
    public async Task<IndexEnd> EndAsync(CancellationToken cancellation)
    {
        var (response, height) = await AskAsync(() => store.ReadAsync(Request(EventOperation.End), cancellation), cancellation);
        return new IndexEnd(response.Number(), height, response.Number(), response.Number());
    }

    /// <summary>Reads up to the current end, and if live, follows the index. A negative first position counts from the end.</summary>
    /// <remarks>Except for an id, a positive first position is one more than a stored offset.</remarks>
    public async IAsyncEnumerable<List<IndexEntry>> ReadAsync(
        long first, long last, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        // Subscribe before reading the end, so that no event falls between the two.
        using var subscription = isLive ? store.Follower.Subscribe(index, name, last) : null;
        if (subscription is not null)
            await subscription.Started.WaitAsync(cancellation);
        var end = await CheckedAsync(await EndAsync(cancellation));
        var history = store.History;
        if (index != EventIndex.ById && first > 0)
            first = StoredOffsets.PositionOf(first - 1, end.Position, history, store.Space) + 1;
        if (first < 0)
            first = (await QueryAsync(Request(EventOperation.Rewind).Number(end.Position).Number(-first), end, cancellation)).Number();
        while (true)
        {
            // A slow stream may get here long after the follower has woken it.
            store.RequireHistory(history);
            await foreach (var page in PagesAsync(first, end with { Position = Math.Min(last, end.Position) }, cancellation))
                yield return page;
            first = Math.Max(first, end.Position + 1);
            if (subscription is null || first > last)
                yield break;
            end = await CheckedAsync(await subscription.NextAsync(cancellation));
        }

        Task<IndexEnd> CheckedAsync(IndexEnd current) => AskAsync(() => CheckOnceAsync(current), cancellation);

        async Task<IndexEnd> CheckOnceAsync(IndexEnd current)
        {
            await store.Import.CheckAsync(hasData: current.Position > 0, cancellation);
            return current;
        }
    }

    /// <summary>A reader that is not live returns all events that an id had at <paramref name="end"/>, or fails.</summary>
    public async IAsyncEnumerable<List<IndexEntry>> PagesAsync(
        long first, IndexEnd end, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (isExact, history) = (index == EventIndex.ById && !isLive, store.History);
        first = Math.Max(first, isExact ? end.Deletions + 1 : 1);
        DeletionCheck? acrossIds = null;
        var next = FetchAsync(first);
        while (await next is { } page)
        {
            var (covered, entries) = (page.Number(), new List<IndexEntry>());
            if (acrossIds is null && index is EventIndex.ByTag or EventIndex.All && !isLive && covered < end.Position)
            {
                // One page is atomic. For more, count what follows, and start again, so that no deletion falls before the count.
                acrossIds = new DeletionCheck(store, end.Deletions, covered, await CountAsync(covered, end, cancellation));
                next = FetchAsync(first);
                continue;
            }

            while (page.HasMore)
            {
                var id = page.Text();
                entries.Add(new(index == EventIndex.ById ? name : id, page.Number(), EventRecord.Read(new(page.Bytes())), history));
            }

            store.RequireHistory(history);
            // Deletions remove the oldest events, so a page that has its first number is complete. Rejected events leave gaps too.
            if (isExact && entries.FirstOrDefault()?.Sequence != first && (await EndAsync(cancellation)).Deletions >= first)
                throw Overtaken();
            first = covered + 1;
            // The replicas prepare the next page while the caller deserializes this one.
            next = FetchAsync(first);
            if (acrossIds is not null)
                await acrossIds.CheckAsync(entries, isLast: first > end.Position, cancellation);
            yield return entries;
        }

        async Task<WireReader?> FetchAsync(long from) => from > end.Position
            ? null
            : await QueryAsync(Request(EventOperation.Page).Number(from).Number(end.Position), end, cancellation);
    }

    public InvalidOperationException Overtaken() => new($"events of {name} were deleted while they were being read; try again");

    /// <summary>Counts the entries after a position without reading them. A concurrent deletion can only make the count too high.</summary>
    private async Task<long> CountAsync(long after, IndexEnd end, CancellationToken cancellation)
    {
        var (count, last) = (0L, end.Position);
        for (long step = EventLimits.Rewind; step > 0;)
        {
            var position = (await QueryAsync(Request(EventOperation.Rewind).Number(last).Number(step), end, cancellation)).Number();
            if (position > after)
                (count, last) = (count + step, position - 1);
            else
                step /= 2;
        }

        return count;
    }

    private WireWriter Request(EventOperation operation) => StoreClient.Request(operation, name).Number((long)index);

    private Task<WireReader> QueryAsync(WireWriter query, IndexEnd end, CancellationToken cancellation) =>
        AskAsync(() => store.QueryAsync(query, end.Height, cancellation), cancellation);

    private Task<T> AskAsync<T>(Func<Task<T>> ask, CancellationToken cancellation) =>
        isLive ? StoreClient.RetryAsync(ask, cancellation) : ask();
}
