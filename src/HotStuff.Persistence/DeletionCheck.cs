namespace HotStuff.Persistence;

/// <summary>Fails a current query over several ids before it returns events of an id from both sides of a deletion.</summary>
/// <param name="store">The connection.</param>
/// <param name="deletions">The space's count of deletions at the start of the query.</param>
internal sealed class DeletionCheck(StoreClient store, long deletions)
{
    public const string Setting = "deletion-check";

    private const int ReadsInFlight = 256;

    private readonly Dictionary<string, long> _returned = [];

    public async Task CheckAsync(List<IndexEntry> page, CancellationToken cancellation)
    {
        // A page is read atomically. Between pages, numbers also jump over events that were rejected or lack the tag.
        var jumps = page.DistinctBy(one => one.Id).Where(one => _returned.TryGetValue(one.Id, out var last) && one.Sequence > last + 1);
        if (jumps.ToList() is [_, ..] suspects
            && (await new IndexReader(store, EventIndex.All, "").EndAsync(cancellation)).Deletions != deletions)
        {
            await Pipeline.RunAsync(suspects, ReadsInFlight, async one =>
            {
                var events = new IndexReader(store, EventIndex.ById, one.Id);
                if ((await events.EndAsync(cancellation)).Deletions > _returned[one.Id])
                    throw events.Overtaken();
            });
        }

        foreach (var one in page)
            _returned[one.Id] = one.Sequence;
    }
}
