namespace HotStuff.PrivateValues;

/// <summary>
/// Moves a member's values from a host that leaves to an active one. The active host fetches them like any values that it lacks, and the
/// other deletes only what the active one has. While the leaving host has a contact, its replica may not be switched off.
/// </summary>
internal sealed class Succession(Holder holder)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Runs on the host that leaves. Returns a problem while values are left.</summary>
    public async Task<string?> HandOverAsync(CancellationToken cancellation)
    {
        var overview = await holder.ReadOverviewAsync(cancellation);
        var successors = holder.Hosts.SiblingsIn(overview).FindAll(sibling => holder.Hosts.WishOf(sibling.Contact) == HostRole.Active);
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

        if (holder.HasValues(overview.Self))
            return $"this host still has values that the member's other host has not taken over{problem}";
        if (holder.Role == HostRole.Leaving)
            await holder.Chain.SendAsync(new WithdrawPrivateContact(holder.Hosts.OwnReplica), cancellation);
        return null;
    }

    /// <summary>Runs on an active host, because a host that has left may never run again. Returns a problem.</summary>
    public async Task<string?> ReleaseAsync(CancellationToken cancellation)
    {
        var overview = await holder.ReadOverviewAsync(cancellation);
        var left = holder.Hosts.SiblingsIn(overview).FindAll(sibling => holder.Hosts.WishOf(sibling.Contact) == HostRole.Leaving);
        foreach (var (sender, _) in left.Count > 0 ? overview.Senders : [])
        {
            if (!await new ShelfCheck(holder, await holder.HoldingOfAsync(sender, cancellation)).IsCompleteAsync(cancellation))
                return "this host lacks values that the member's former host may have: keep that host running, or bring its directory here";
        }

        foreach (var sibling in left)
            await holder.Chain.SendAsync(new WithdrawPrivateContact(sibling.Contact.Replica), cancellation);
        return null;
    }

    private async Task HandOverAsync(Holding holding, Source successor, CancellationToken cancellation)
    {
        var stored = holding.Shelf.Names.SelectMany(holding.Shelf.EntriesOf).Select(entry => entry.Id);
        foreach (var ids in stored.Chunk(ValueRules.MaxIds).Select(some => some.Distinct().ToArray()))
        {
            using var deadline = new Deadline(Timeout, holder.Time, cancellation);
            var request = new FetchRequest(holding.Self, holding.Sender, [.. ids], OnlyPresence: true);
            await using var response = await holder.Network.FetchAsync(successor, request, deadline.Token);
            var isPresent = new byte[ids.Length];
            await response.ReadExactlyAsync(isPresent, deadline.Token);
            await holding.Shelf.RemoveAsync([.. ids.Where((_, index) => isPresent[index] == 1)]);
        }
    }
}
