namespace HotStuff.PrivateValues;

/// <summary>Works through one of a member's queues of values to fetch from one sender.</summary>
internal sealed class Delivery(Holder holder, Holding holding, Work queue)
{
    private const int Transfers = 4;

    // A replica on disk must skip the deleted entries at the start of the queue, so a busy reader returns there only this often.
    private static readonly TimeSpan RewindInterval = TimeSpan.FromSeconds(5);

    // Each page may cost ordered reads, so a sender that withholds a long queue could otherwise use up this member's command quota.
    private static readonly TimeSpan AfterNoProgress = TimeSpan.FromSeconds(1);

    private readonly int _perTransfer = queue == Work.FetchSmall ? ValueRules.MaxIds : 16;
    private Guid? _after;
    private long _rewoundAt;

    /// <summary>Continues to the end of the queue, so that a withheld value blocks no other. Returns the first problem.</summary>
    public async Task<string?> RunAsync(CancellationToken cancellation)
    {
        string? problem = null;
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
                await holding.EraseQueuedAsync(cancellation);
            var fetches = page.Ids.Chunk(_perTransfer).Select(ids => holding.FetchAsync(ids, isDamaged: false, cancellation));
            var results = await Task.WhenAll(fetches);
            problem ??= results.Select(result => result.Problem).FirstText();
            _after = page.Ids[^1];
            if (page.Next is null)
                break;
            if (Array.TrueForAll(results, result => result is { Downloaded: [], Problem: not null }))
                await Task.Delay(AfterNoProgress, holder.Time, cancellation);
        }

        return problem;
    }

    private Task<IdPage> ListAsync(CancellationToken cancellation) =>
        holder.Chain.ReadAsync(new ListPrivateValues(holding.Sender, queue, _after, Transfers * _perTransfer), cancellation);
}
