using System.Runtime.CompilerServices;

namespace HotStuff.PrivateValues;

/// <summary>
/// Compares all of a member's files of one sender with the chain, which its queues cannot do after either side has gone back in time: by a
/// lost disk, an old copy, a restore of the chain, or a crash in the middle of a share.
/// </summary>
internal sealed class ShelfCheck(Holder holder, Holding holding)
{
    /// <summary>A registration can still run this long after its file was written, even if its process has crashed.</summary>
    public static readonly TimeSpan RegistrationTime = 2 * TypedClient.DefaultPatience;

    private static readonly TimeSpan Interval = TimeSpan.FromDays(1);

    private Shelf Shelf => holding.Shelf;

    /// <summary>Completes the backup, and deletes what the chain has erased or does not know. Returns the backup's problem.</summary>
    public async Task<string?> CleanAsync(CancellationToken cancellation)
    {
        holding.CheckWithin(Interval);
        string? problem = null;
        try
        {
            if (Shelf.OpenBackup() is { } backup)
                await CleanBackupAsync(backup, cancellation);
            await Shelf.EqualizeAsync(cancellation);
        }
        catch (Exception failure) when (FileErrors.Is(failure))
        {
            problem = $"the backup is incomplete, and may have erased values: {FileErrors.Describe(failure)}";
        }

        await holding.ReplayAsync(cancellation);
        var entries = new List<(FileEntry Entry, bool MayBeRegistered)>();
        foreach (var name in Shelf.Names)
        {
            if (Shelf.EntriesOf(name) is var found && found.Count == 0)
            {
                await Shelf.RecoverAsync(name);
                found = Shelf.EntriesOf(name);
            }

            if (entries.Count + found.Count > ValueRules.MaxIds)
                await RemoveStaleAsync(Shelf, entries, cancellation);
            // Decided before the read, because a registration can complete right after it.
            var isRecent = (holder.Time.GetUtcNow() - Shelf.WrittenAt(name)).Duration() < RegistrationTime;
            entries.AddRange(found.Select(entry => (entry, holding.Sender == holding.Self && (isRecent || holding.Claims.Has(entry.Id)))));
        }

        await RemoveStaleAsync(Shelf, entries, cancellation);
        return problem;
    }

    /// <summary>Repeats and records the erasures of the folder that this host's has replaced.</summary>
    public async Task InheritErasuresAsync(Shelf former, CancellationToken cancellation)
    {
        foreach (var ids in former.ErasedIds().Chunk(ValueRules.MaxIds))
        {
            await holding.RepeatErasuresAsync(ids, cancellation);
            await Shelf.EraseAsync(ids);
        }
    }

    /// <summary>Copies the values that the chain has, and this host lacks, from another folder.</summary>
    public async Task CopyAsync(Shelf other, CancellationToken cancellation)
    {
        var stored = other.Names.SelectMany(other.EntriesOf).Select(entry => entry.Id);
        foreach (var ids in stored.Chunk(ValueRules.MaxIds).Select(some => Shelf.Lacking(some)).Where(lacking => lacking.Count > 0))
        {
            var (rows, _) = await holding.ReadAsync(ids, cancellation);
            foreach (var together in rows.Values.Where(row => row.IsFor(holding.Self)).GroupBy(row => Shelf.NameOf(row.Id, row.Length)))
            {
                using var file = other.Open(together.Key);
                await Shelf.AddAsync(file, together);
            }
        }

        // An erasure may have been confirmed meanwhile.
        holding.CheckWithin(TimeSpan.Zero);
    }

    /// <summary>Whether this host has all values that its member has acknowledged or sent.</summary>
    public async Task<bool> IsCompleteAsync(CancellationToken cancellation) => !await LackingAsync(cancellation).AnyAsync(cancellation);

    /// <summary>Fetches the values that this member has acknowledged or sent, and lacks. Returns the first problem.</summary>
    public async Task<string?> RefillAsync(CancellationToken cancellation)
    {
        string? problem = null;
        await foreach (var ids in LackingAsync(cancellation))
        {
            // A host that leaves would fetch what it has just handed over.
            if (holder.Role == HostRole.Leaving)
                return null;
            var fetched = await holding.FetchAsync(ids, isDamaged: false, cancellation);
            problem ??= fetched.Problem;
        }

        return problem;
    }

    private async IAsyncEnumerable<Guid[]> LackingAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        Guid? after = null;
        do
        {
            var page = await holder.Chain.ReadAsync(new ListPrivateValues(holding.Sender, null, after, ValueRules.MaxPage), cancellation);
            foreach (var ids in Shelf.Lacking(page.Ids).Chunk(ValueRules.MaxIds))
                yield return ids;
            after = page.Next;
        }
        while (after is not null);
    }

    /// <summary>Deletes erased values from files that this host lacks, before it takes those. No share in flight has such a file.</summary>
    private async Task CleanBackupAsync(Shelf backup, CancellationToken cancellation)
    {
        var lacking = backup.Names.Where(name => Shelf.EntriesOf(name).Count == 0);
        foreach (var entries in lacking.SelectMany(backup.EntriesOf).Chunk(ValueRules.MaxIds))
            await RemoveStaleAsync(backup, [.. entries.Select(entry => (entry, MayBeRegistered: false))], cancellation);
    }

    private async Task RemoveStaleAsync(Shelf shelf, List<(FileEntry Entry, bool MayBeRegistered)> entries, CancellationToken cancellation)
    {
        if (entries.Count == 0)
            return;
        var (rows, _) = await holding.ReadAsync(entries.ConvertAll(one => one.Entry.Id), cancellation);
        var stale = new List<Guid>();
        foreach (var (entry, mayBeRegistered) in entries)
        {
            var row = rows.GetValueOrDefault(entry.Id);
            if (row is null && mayBeRegistered)
                holding.CheckWithin(RegistrationTime);
            else if (row is null || !row.IsFor(holding.Self) || !entry.Is(row))
                stale.Add(entry.Id);
        }

        await shelf.RemoveAsync(stale);
        entries.Clear();
    }
}
