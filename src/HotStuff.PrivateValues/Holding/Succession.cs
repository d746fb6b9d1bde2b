namespace HotStuff.PrivateValues;

/// <summary>
/// Moves a member's values from a host that leaves to an active one. The active host fetches them like any values that it lacks, and the
/// other deletes only what the active one has. While the leaving host has a contact, its replica may not be switched off.
/// </summary>
internal sealed class Succession(Holder holder)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Runs on the host that leaves. Returns a problem while values are left.</summary>
    public async Task<string?> HandOverAsync(CancellationToken cancellation)
    {
        var overview = await holder.ReadOverviewAsync(cancellation);
        var successors = SiblingsThatWish(HostRole.Active);
        string? problem = null;
        foreach (var successor in holder.Role == HostRole.Leaving ? successors : [])
        {
            try
            {
                foreach (var sender in holder.StoredSenders(overview.Self))
                    await HandOverAsync(await holder.HoldingOfAsync(sender, cancellation), successor, cancellation);
            }
            catch (TransferException failure)
            {
                problem = $": it {failure.Message}";
            }
        }

        if (problem is not null || holder.HasValues(overview.Self))
            return $"this host still has values that the member's other host has not taken over{problem}";
        if (holder.Role == HostRole.Leaving)
            await holder.Chain.SendAsync(new WithdrawPrivateContact(holder.Hosts.OwnReplica), cancellation);
        return null;
    }

    /// <summary>Runs on an active host, because a host that has left may never run again. Returns a problem.</summary>
    public async Task<string?> ReleaseAsync(CancellationToken cancellation)
    {
        var overview = await holder.ReadOverviewAsync(cancellation);
        var left = SiblingsThatWish(HostRole.Leaving);
        foreach (var (sender, _, _) in left.Count > 0 ? overview.Senders : [])
        {
            if (!await new ShelfCheck(holder, await holder.HoldingOfAsync(sender, cancellation)).IsCompleteAsync(cancellation))
                return "this host lacks values that the member's former host may have: keep that host running, or bring its directory here";
        }

        foreach (var sibling in left)
            await holder.Chain.SendAsync(new WithdrawPrivateContact(sibling.Contact.Replica), cancellation);
        return null;
    }

    /// <summary>Returns those of the values whose erasure the member's other hosts have recorded.</summary>
    public async Task<List<Guid>> AskErasedAsync(Holding holding, IReadOnlyList<Guid> ids, CancellationToken cancellation)
    {
        var erased = new List<Guid>();
        foreach (var sibling in holder.Siblings)
        {
            try
            {
                foreach (var some in ids.Chunk(ValueRules.MaxIds))
                    erased.AddRange((await AskAsync(holding, sibling, some, cancellation))[Presence.Erased]);
            }
            catch (TransferException)
            {
                // A host with siblings repeats its check all the time.
            }
        }

        return erased;
    }

    private List<Source> SiblingsThatWish(HostRole role) => [.. holder.Siblings.Where(one => holder.Hosts.WishOf(one.Contact) == role)];

    private async Task HandOverAsync(Holding holding, Source successor, CancellationToken cancellation)
    {
        foreach (var ids in holding.Shelf.Entries.Select(entry => entry.Id).Chunk(ValueRules.MaxIds))
        {
            var answers = await AskAsync(holding, successor, [.. ids.Distinct()], cancellation);
            await holding.Shelf.RemoveAsync([.. answers[Presence.Present]]);
            // Without its contact, this host can ask no more.
            await holding.Eraser.DeleteAsync([.. answers[Presence.Erased]], isRecorded: true, cancellation);
        }
    }

    private async Task<ILookup<Presence, Guid>> AskAsync(Holding holding, Source sibling, Guid[] ids, CancellationToken cancellation)
    {
        using var deadline = new Deadline(Timeout, holder.Time, cancellation);
        var (request, answers) = (new FetchRequest(holding.Self, holding.Sender, [.. ids], OnlyPresence: true), new byte[ids.Length]);
        try
        {
            await using var response = await holder.FetchAsync(sibling, request, deadline.Token);
            await response.ReadExactlyAsync(answers, deadline.Token);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            throw new TransferException("does not respond");
        }

        return ids.Zip(answers).ToLookup(one => (Presence)one.Second, one => one.First);
    }
}
