namespace HotStuff.Persistence;

/// <summary>Fails a current query over several ids that has returned events of an id, if a deletion takes later ones.</summary>
/// <param name="store">The connection.</param>
/// <param name="deletions">The space's count of deletions at the start of the query.</param>
/// <param name="after">An offset that the first page covers.</param>
/// <param name="expected">At most this many entries followed that offset before the first page was read.</param>
internal sealed class DeletionCheck(StoreClient store, long deletions, long after, long expected)
{
    private const int ReadsInFlight = 256;

    private readonly Dictionary<string, long> _returned = [];
    private long _missing = expected;

    public async Task CheckAsync(List<IndexEntry> page, bool isLast, CancellationToken cancellation)
    {
        // A page is read atomically. Between pages, numbers also jump over events that were rejected or lack the tag.
        var jumps = page.DistinctBy(one => one.Id).Where(one => _returned.TryGetValue(one.Id, out var last) && one.Sequence > last + 1);
        // An id that has lost all of its remaining events shows no jump. If no entry is missing, it lost none that the query wanted.
        _missing -= page.Count(one => one.Record.Offset > after);
        var ended = isLast && _missing > 0 ? _returned.Keys.Except(page.Select(one => one.Id)) : [];
        if (jumps.Select(one => one.Id).Concat(ended).ToList() is [_, ..] suspects
            && (await new IndexReader(store, EventIndex.All, "").EndAsync(cancellation)).Deletions != deletions)
        {
            await Pipeline.RunAsync(suspects, ReadsInFlight, async id =>
            {
                if ((await new IndexReader(store, EventIndex.ById, id).EndAsync(cancellation)).Deletions > _returned[id])
                {
                    throw new InvalidOperationException(
                        $"events of {id} were deleted while they were being read; try again, "
                        + "or use the live query (EventsByTag or AllEvents), which omits deleted events and does not fail");
                }
            });
        }

        foreach (var one in page)
            _returned[one.Id] = one.Sequence;
    }
}
