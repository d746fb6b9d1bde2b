namespace HotStuff.Persistence;

/// <summary>Fails a current query over several ids that has returned events of an id, if a deletion takes later ones.</summary>
/// <param name="store">The connection.</param>
/// <param name="deletions">The space's count of deletions at the start of the query.</param>
internal sealed class DeletionCheck(StoreClient store, long deletions)
{
    private const int ReadsInFlight = 256;

    private readonly Dictionary<string, long> _returned = [];

    public async Task CheckAsync(List<IndexEntry> page, bool isLast, CancellationToken cancellation)
    {
        // A page is read atomically. Between pages, numbers also jump over events that were rejected or lack the tag.
        var jumps = page.DistinctBy(one => one.Id).Where(one => _returned.TryGetValue(one.Id, out var last) && one.Sequence > last + 1);
        // An id that has lost all of its remaining events shows no jump.
        var ended = isLast ? _returned.Keys.Except(page.Select(one => one.Id)) : [];
        if (jumps.Select(one => one.Id).Concat(ended).ToList() is [_, ..] suspects
            && (await new IndexReader(store, EventIndex.All, "").EndAsync(cancellation)).Deletions != deletions)
        {
            await Pipeline.RunAsync(suspects, ReadsInFlight, async id =>
            {
                var events = new IndexReader(store, EventIndex.ById, id);
                if ((await events.EndAsync(cancellation)).Deletions > _returned[id])
                    throw events.Overtaken();
            });
        }

        foreach (var one in page)
            _returned[one.Id] = one.Sequence;
    }
}
