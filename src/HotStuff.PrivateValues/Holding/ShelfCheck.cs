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

    private long Now => holder.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Deletes what was erased, sets aside what the chain does not know, and completes the backup. Returns its problem.</summary>
    public async Task<string?> CleanAsync(CancellationToken cancellation)
    {
        holding.CheckWithin(Interval);
        var (failures, unknown) = (new FileFailures(), new Dictionary<Guid, FileEntry>());
        await failures.KeepAsync(holding.Eraser.ReplayAsync(cancellation));
        foreach (var name in Shelf.Names.Where(name => Shelf.EntriesOf(name).Count == 0))
            await failures.KeepAsync(Shelf.RecoverAsync(name));
        await failures.KeepAsync(StopEndedTransfersAsync(cancellation));
        await SortAsync(Shelf.Entries);
        var problem = await TryBackupAsync(() => SortAsync(Shelf.OnlyInBackup()));

        // The row of an erased value goes once another host of the member, or this one before it lost its files, has confirmed that.
        var erased = unknown.Count == 0 ? [] : Shelf.RecordedAmong(unknown.Keys.ToHashSet());
        erased.UnionWith(await new Succession(holder).AskErasedAsync(holding, [.. unknown.Keys.Except(erased)], cancellation));
        foreach (var ids in erased.Chunk(ValueRules.MaxIds))
            await failures.KeepAsync(holding.Eraser.DeleteAsync(ids, isRecorded: true, cancellation));
        await failures.KeepAsync(holding.SetAside.ReplaceAsync(unknown.Values.Where(entry => !erased.Contains(entry.Id)), Now));
        await ForgetUnwantedAsync(cancellation);
        problem ??= await TryBackupAsync(() => Shelf.EqualizeAsync(cancellation));
        failures.ThrowFirst();
        return problem;

        async Task SortAsync(IEnumerable<FileEntry> all)
        {
            foreach (var entries in all.Chunk(ValueRules.MaxIds))
            {
                // Decided before the read, because a registration can complete right after it.
                var claimed = entries.Select(entry => entry.Id).Where(holding.Claims.Has).ToHashSet();
                var (rows, _) = await holding.ReadAsync(Array.ConvertAll(entries, entry => entry.Id), cancellation);
                var isKnown = entries.ToLookup(entry => IsKnown(entry, rows));
                foreach (var entry in isKnown[false].Where(entry => !claimed.Contains(entry.Id)))
                    unknown[entry.Id] = entry;
                if (isKnown[false].Any(entry => claimed.Contains(entry.Id)))
                    holding.CheckWithin(RegistrationTime);
                var ended = isKnown[true].Select(entry => entry.Id).Where(id => rows[id].HasEndedFor(holding.Self));
                await failures.KeepAsync(holding.Eraser.DeleteAsync([.. ended], isRecorded: false, cancellation));
            }
        }
    }

    /// <summary>Deletes the values that were set aside, once their time is over.</summary>
    public async Task<string?> ExpireAsync(CancellationToken cancellation)
    {
        var now = Now;
        foreach (var ids in holding.SetAside.Until.Where(one => one.Value <= now).Select(one => one.Key).Order().Chunk(ValueRules.MaxIds))
        {
            using var claim = await holding.Claims.SeizeAsync(ids, cancellation);
            var (rows, _) = await holding.ReadAsync(ids, cancellation);
            var known = rows.Values.Where(row => row.Knows(holding.Self) && !row.HasEndedFor(holding.Self)).ToList();
            await Shelf.RemoveAsync([.. ids.Except(known.Except(Shelf.Lacking(known)).Select(row => row.Id))]);
            holding.SetAside.Remove(ids);
        }

        return null;
    }

    /// <summary>Repeats and records the erasures of the folder that this host's has replaced.</summary>
    public async Task InheritErasuresAsync(Shelf former, CancellationToken cancellation)
    {
        foreach (var ids in former.ErasedIds().Chunk(ValueRules.MaxIds).Select(some => former.Lacking(some)))
        {
            await holding.Eraser.RepeatAsync(ids, cancellation);
            await Shelf.EraseAsync(ids, revoked: []);
        }
    }

    /// <summary>Copies the values that this host lacks from another folder. If that will be emptied, also those without a row.</summary>
    public async Task CopyAsync(Shelf other, bool withUnknown, CancellationToken cancellation)
    {
        foreach (var entries in other.Entries.Chunk(ValueRules.MaxIds))
        {
            if (Shelf.Lacking(entries.Select(entry => entry.Id)).ToHashSet() is not { Count: > 0 } lacking)
                continue;
            var (rows, _) = await holding.ReadAsync(lacking, cancellation);
            var wanted = entries.Where(entry => lacking.Contains(entry.Id))
                .Where(entry => IsKnown(entry, rows) ? !rows[entry.Id].HasEndedFor(holding.Self) : withUnknown);
            foreach (var together in wanted.GroupBy(entry => Shelf.NameOf(entry.Id, entry.Length)))
            {
                using var file = other.Open(together.Key);
                await Shelf.AddAsync(file, together.Where(entry => file.Has(entry.Id)));
            }
        }

        // An erasure may have been confirmed meanwhile.
        holding.CheckWithin(TimeSpan.Zero);
    }

    /// <summary>Whether this host has all values that its member has acknowledged or sent.</summary>
    public async Task<bool> IsCompleteAsync(CancellationToken cancellation)
    {
        await foreach (var _ in LackingAsync(cancellation))
            return false;
        return true;
    }

    /// <summary>Fetches the values that this member has acknowledged or sent, and lacks.</summary>
    public async Task<string?> RefillAsync(CancellationToken cancellation)
    {
        var isMissing = false;
        await foreach (var ids in LackingAsync(cancellation))
        {
            // A host that leaves would fetch what it has just handed over.
            if (holder.Role is HostRole.Leaving or HostRole.Unfit)
                return null;
            await holding.FetchAsync(ids, isDamaged: false, cancellation);
            // The fetch skips a value that a caller is fetching, or that is revoked. The caller may give up, and the rules grant it again.
            isMissing |= Shelf.Lacking(ids).Count > 0;
        }

        await ForgetUnwantedAsync(cancellation);
        return isMissing ? Job.Again : null;
    }

    private static async Task<string?> TryBackupAsync(Func<Task> work)
    {
        try
        {
            await work();
            return null;
        }
        catch (Exception failure) when (FileErrors.Is(failure))
        {
            return $"the backup is incomplete, and may have erased values: {FileErrors.Describe(failure)}";
        }
    }

    private bool IsKnown(FileEntry entry, Dictionary<Guid, ValueRow> rows) =>
        rows.TryGetValue(entry.Id, out var row) && row.Decides(holding.Self) && entry.Is(row);

    /// <summary>Another host of the member may have confirmed an erasure during a transfer, which could end after the last check.</summary>
    private async Task StopEndedTransfersAsync(CancellationToken cancellation)
    {
        foreach (var ids in holding.Claims.All.Chunk(ValueRules.MaxIds))
        {
            var (rows, _) = await holding.ReadAsync(ids, cancellation);
            var ended = rows.Values.Where(row => row.HasEndedFor(holding.Self)).Select(row => row.Id);
            await holding.Eraser.DeleteAsync([.. ended], isRecorded: false, cancellation);
        }
    }

    /// <summary>A restore, or another host of the member, can end the wait for a value without this host's queues.</summary>
    private async Task ForgetUnwantedAsync(CancellationToken cancellation)
    {
        var awaited = holding.Missing.All.Select(one => one.Id).Union(holding.Partials.Rows.Select(row => row.Id));
        foreach (var ids in awaited.Chunk(ValueRules.MaxIds))
        {
            using var claim = holding.Claims.Take(ids, cancellation);
            var (rows, _) = await holding.ReadAsync(claim.Ids, cancellation);
            var wanted = rows.Values.Where(row => row.IsFor(holding.Self) && holder.Role != HostRole.Leaving);
            holding.Forget([.. claim.Ids.Except(wanted.Select(row => row.Id))]);
        }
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
}
