using System.Runtime.CompilerServices;
using HotStuff.Consensus;

namespace HotStuff.Persistence;

/// <summary>A position in an index, and a height at which replicas have it; null if this client has read it linearizably.</summary>
internal readonly record struct IndexEnd(long Position, Height? Height);

/// <summary>An entry of an index. The index of ids has only the id.</summary>
internal sealed record IndexEntry(string Id, long Sequence, EventRecord Record);

/// <summary>Reads one index in pages. A live reader waits out an outage, and any other fails after the client's timeout.</summary>
internal sealed class IndexReader(StoreClient store, EventIndex index, string name, bool isLive = false)
{
    public async Task<IndexEnd> EndAsync(CancellationToken cancellation)
    {
        var (response, height) = await AskAsync(() => store.ReadAsync(Request(EventOperation.End), cancellation), cancellation);
        return new IndexEnd(response.Number(), height);
    }

    /// <summary>Reads up to the current end, and if live, follows the index. A negative first position counts from the end.</summary>
    public async IAsyncEnumerable<List<IndexEntry>> ReadAsync(
        long first, long last, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        // Subscribe before reading the end, so that no event falls between the two.
        using var subscription = isLive ? store.Follower.Subscribe(index, name) : null;
        if (subscription is not null)
            await subscription.Started.WaitAsync(cancellation);
        var end = await EndAsync(cancellation);
        if (first < 0)
            first = (await QueryAsync(Request(EventOperation.Rewind).Number(end.Position).Number(-first), end, cancellation)).Number();
        while (true)
        {
            await foreach (var page in PagesAsync(first, end with { Position = Math.Min(last, end.Position) }, cancellation))
                yield return page;
            first = Math.Max(first, end.Position + 1);
            if (subscription is null || first > last)
                yield break;
            end = await subscription.NextAsync(cancellation);
        }
    }

    public async IAsyncEnumerable<List<IndexEntry>> PagesAsync(
        long first, IndexEnd end, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var next = FetchAsync(Math.Max(first, 1));
        while (await next is { } page)
        {
            var entries = new List<IndexEntry>();
            // The replicas prepare the next page while the caller deserializes this one.
            next = FetchAsync(page.Number() + 1);
            while (page.HasMore)
            {
                var id = page.Text();
                entries.Add(new(index == EventIndex.ById ? name : id, page.Number(), EventRecord.Read(new WireReader(page.Bytes()))));
            }

            yield return entries;
        }

        async Task<WireReader?> FetchAsync(long from) => from > end.Position
            ? null
            : await QueryAsync(Request(EventOperation.Page).Number(from).Number(end.Position), end, cancellation);
    }

    private WireWriter Request(EventOperation operation) => store.Request(operation, name).Number((long)index);

    private Task<WireReader> QueryAsync(WireWriter query, IndexEnd end, CancellationToken cancellation) =>
        AskAsync(() => store.QueryAsync(query, end.Height, cancellation), cancellation);

    private Task<T> AskAsync<T>(Func<Task<T>> ask, CancellationToken cancellation) =>
        isLive ? StoreClient.RetryAsync(ask, cancellation) : ask();
}
