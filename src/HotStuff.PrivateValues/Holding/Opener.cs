namespace HotStuff.PrivateValues;

/// <summary>Opens a member's copy of a value, and first fetches it if it is missing or damaged.</summary>
/// <param name="holder">The member.</param>
/// <param name="patience">How long holders are asked again. They learn of a host that has just started within a few seconds.</param>
internal sealed class Opener(Holder holder, TimeSpan patience)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>The row with the value's sender and id, or null. A member's own database may have altered the rest.</summary>
    public async Task<ValueRow?> FindAsync(PrivateValue value, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(value);
        if (!Ids.IsMember(value.Sender))
            return null;
        var (rows, _) = await holder.Chain.ReadAsync(value.Sender, [value.Id], cancellation);
        if (rows.Count > 0 && await holder.HoldingOfAsync(value.Sender, cancellation) is { Eraser.NeedsReplay: true } holding)
            (rows, _) = await holding.ReadAsync([value.Id], cancellation);
        return rows.GetValueOrDefault(value.Id);
    }

    public async Task<PrivateValueStream> OpenAsync(PrivateValue value, CancellationToken cancellation)
    {
        var (self, start) = (await holder.SelfAsync(cancellation), holder.Time.GetTimestamp());
        while (true)
        {
            var row = await FindAsync(value, cancellation);
            if (row is not null && !row.Knows(self))
                throw Refusals.NoReader(row, self);
            if (row is not { IsErased: false } || Convert.ToHexStringLower(row.Commitment) != value.Commitment)
                throw Refusals.Of(PrivateValueProblem.ValueErased, Refusals.Gone(value.Id));
            if (!row.IsFor(self))
                throw Refusals.Of(PrivateValueProblem.ValueErased, $"the value {row.Id} is revoked from this member, or it gave it up");
            var holding = await holder.HoldingOfAsync(value.Sender, cancellation);
            // An erasure that has read an older row may be about to delete the file, which must then not be acknowledged.
            if (!holding.Claims.IsSeized(row.Id) && await OpenStoredAsync(holding, row, cancellation) is { } stored)
                return stored;

            var fetch = await holding.FetchNowAsync(row, cancellation);
            if (fetch.Downloaded.Contains(row.Id) && await TryOpenAsync(holding.Shelf, row, isVerified: true, cancellation) is { } fetched)
                return fetched;
            var problem = fetch.ProblemOf(row.Id);
            if (problem is not null && holder.Time.GetElapsedTime(start) >= patience)
                throw Refusals.Of(PrivateValueProblem.ValueUnavailable, problem);
            // Without a problem, another call is fetching the value, possibly with many more.
            var pause = holder.Runtime.Relay(Task.Delay(Pause, holder.Time, cancellation));
            await (problem is null ? Task.WhenAny(pause, holding.Claims.WhenFree([row.Id])) : pause);
        }
    }

    private static async Task<PrivateValueStream?> OpenStoredAsync(Holding holding, ValueRow row, CancellationToken cancellation)
    {
        var stream = await TryOpenAsync(holding.Shelf, row, isVerified: false, cancellation);
        if (stream is null && row.StateOf(holding.Self) == HolderState.Holding && !holding.Claims.Has(row.Id))
        {
            await holding.Shelf.RecoverAsync(Shelf.NameOf(row.Id, row.Length));
            stream = await TryOpenAsync(holding.Shelf, row, isVerified: false, cancellation);
        }

        try
        {
            // The caller's next command may need the rules to know that it has the value.
            if (stream is not null && row.StateOf(holding.Self) == HolderState.Awaiting)
                await holding.AcknowledgeAsync([row.Id], cancellation);
            if (stream is not null)
                holding.Missing.Remove([row.Id]);
            return stream;
        }
        catch
        {
            await stream!.DisposeAsync();
            throw;
        }
    }

    private static async Task<PrivateValueStream?> TryOpenAsync(Shelf shelf, ValueRow row, bool isVerified, CancellationToken cancellation)
    {
        var file = shelf.Open(Shelf.NameOf(row.Id, row.Length));
        if (row.Length <= ValueRow.SmallBytes)
        {
            // An erasure may overwrite the pack in place.
            using (file)
            {
                return file.Has(row) && file.ReadSalted(row.Id) is var salted && Commitment.Matches(row, salted)
                    ? new PrivateValueStream(new MemoryStream(salted, writable: false), row.Length)
                    : null;
            }
        }

        PrivateValueStream? stream = null;
        try
        {
            if (file.Has(row) && (isVerified || await IsIntactAsync(file.SeekTo(row.Id), row, cancellation)))
                stream = new PrivateValueStream(file.SeekTo(row.Id), row.Length);
            return stream;
        }
        finally
        {
            if (stream is null)
                file.Dispose();
        }
    }

    private static async Task<bool> IsIntactAsync(Stream salted, ValueRow row, CancellationToken cancellation)
    {
        using var hash = Commitment.Begin(row.Sender, row.Id);
        var (commitment, _) = await Commitment.CopyAsync(hash, salted, Stream.Null, Commitment.SaltBytes + row.Length, cancellation);
        return commitment.AsSpan().SequenceEqual(row.Commitment);
    }
}
