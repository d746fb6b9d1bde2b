namespace HotStuff.Persistence;

/// <summary>
/// Marks a space from before an import's first write until its comparison has passed. The mark is a lease that never expires, so it needs
/// no new rule on the replicas.
/// </summary>
internal sealed class ImportMark(StoreClient store)
{
    /// <summary><see cref="ChainLease"/> rejects this name, so no application can set, block or take over the mark.</summary>
    public const string Name = "$hotstuff/import";

    /// <summary>Leaves a space alone that accepts no import, because the mark would stop its application for good.</summary>
    public async Task SetAsync(CancellationToken cancellation)
    {
        if (await ReadAsync(cancellation) is not { Holder: "" } free || !await AcceptsImportAsync(cancellation))
            return;
        // All attempts of one import share the holder. The replicas remember its release, so a delayed command cannot set the mark again.
        var holder = FormattableString.Invariant($"import-{free.Version}");
        await store.SubmitAsync(StoreClient.Request(EventOperation.Acquire, Name).Text(holder).Number(0).Number(0), cancellation);
    }

    public async Task ClearAsync(CancellationToken cancellation)
    {
        if (await ReadAsync(cancellation) is { Holder: not "" and var holder })
            await store.SubmitAsync(StoreClient.Request(EventOperation.Release, Name).Text(holder), cancellation);
    }

    public async Task<LeaseState> ReadAsync(CancellationToken cancellation) =>
        LeaseState.Read((await store.ReadAsync(StoreClient.Request(EventOperation.Lease, Name), cancellation)).Response);

    private async Task<bool> AcceptsImportAsync(CancellationToken cancellation)
    {
        try
        {
            // Raising a number to 0 changes nothing.
            await store.SubmitAsync(StoreClient.Request(EventOperation.ImportHighest, "").Number(0), cancellation);
            return true;
        }
        catch (StoreException rejection) when (rejection.Status is EventStatus.Conflict or EventStatus.Malformed)
        {
            return false;
        }
    }
}
