namespace HotStuff.PrivateValues;

/// <summary>Works through one of a member's queues of values to fetch from one sender.</summary>
internal sealed class Delivery(Holder holder, Holding holding, Work queue)
{
    private const int Transfers = 4;

    // Transfers that take longer than the patience continue in the background. A holder serves a member 16 at a time.
    private const int MaxSlowTransfers = 8;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    // A replica on disk must skip the deleted entries at the start of the queue, so a busy reader returns there only this often.
    private static readonly TimeSpan RewindInterval = TimeSpan.FromSeconds(5);

    // Each page may cost ordered reads, so a sender that withholds a long queue could otherwise use up this member's command quota.
    private static readonly TimeSpan AfterNoProgress = TimeSpan.FromSeconds(1);

    private readonly int _perTransfer = queue == Work.FetchSmall ? ValueRules.MaxIds : 16;
    private readonly List<Task<FetchResult>> _fetches = [];
    private Guid? _after;
    private long _rewoundAt;

    public Task WhenIdle => Task.WhenAll(_fetches.Select(async fetch => await ((Task)fetch).Ended()));

    /// <summary>Continues to the end of the queue, so that no withheld value and no slow transfer blocks another.</summary>
    public async Task<string?> RunAsync(CancellationToken cancellation)
    {
        var isMissing = false;
        var page = holder.Time.GetElapsedTime(_rewoundAt) < RewindInterval && _after is not null ? await ListAsync(cancellation) : null;
        if (page is not { Ids.Length: > 0 })
        {
            (_after, _rewoundAt) = (null, holder.Time.GetTimestamp());
            page = await ListAsync(cancellation);
        }

        for (; page.Ids.Length > 0; page = await ListAsync(cancellation))
        {
            // An erasure frees the sender's share at once, so it must free the disk before more arrives.
            if (page.Erasures > 0)
                await holding.Eraser.EraseQueuedAsync(cancellation);
            var started = page.Ids.Chunk(_perTransfer).Select(ids => holding.FetchAsync(ids, isDamaged: false, cancellation)).ToList();
            _fetches.AddRange(started);
            await Task.WhenAll(started).EndsWithinAsync(Patience, holder.Time);
            while (_fetches.FindAll(fetch => !fetch.IsCompleted) is { Count: > MaxSlowTransfers } slow)
                await Task.WhenAny(slow);
            var ended = _fetches.FindAll(fetch => fetch.IsCompleted);
            _fetches.RemoveAll(ended.Contains);
            var results = await Task.WhenAll(ended);
            isMissing |= Array.Exists(results, result => result.Missing.Count > 0);
            _after = page.Ids[^1];
            if (page.Next is null)
                break;
            if (Array.TrueForAll(results, result => result is { Downloaded: [], Missing: [_, ..] }))
                await Task.Delay(AfterNoProgress, holder.Time, cancellation);
        }

        return isMissing ? Job.Again : null;
    }

    private Task<IdPage> ListAsync(CancellationToken cancellation) =>
        holder.Chain.ReadAsync(new ListPrivateValues(holding.Sender, queue, _after, Transfers * _perTransfer), cancellation);
}
