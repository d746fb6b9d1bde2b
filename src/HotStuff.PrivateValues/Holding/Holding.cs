namespace HotStuff.PrivateValues;

/// <summary>Fetches and erases the values that a member holds of one sender. Each step is safe to repeat. Thread-safe.</summary>
internal sealed class Holding(Holder holder, string self, string sender, Shelf shelf)
{
    private readonly Turns _replaying = new();
    private readonly Turns _erasing = new();
    private readonly Lock _lock = new();
    private long? _replayed;
    private long _checkAt;
    private Batcher<FetchResult>? _fetches;
    private Batcher<bool>? _erasures;

    public string Self => self;

    public string Sender => sender;

    public Shelf Shelf => shelf;

    public Claims Claims { get; } = new(holder.Runtime);

    /// <summary>Whether a restore may have undone erasures that this member has not repeated yet. Read it after a response.</summary>
    public bool NeedsReplay => Chain.History is not 0 and var history && history != (_replayed ??= shelf.ReadHistory());

    private ValueChain Chain => holder.Chain;

    /// <summary>Asks for a <see cref="ShelfCheck"/>.</summary>
    public void CheckWithin(TimeSpan delay)
    {
        lock (_lock)
            _checkAt = Math.Min(_checkAt, holder.Time.GetTimestamp() + (long)(delay.TotalSeconds * holder.Time.TimestampFrequency));
    }

    /// <summary>True at first, and once after each due <see cref="CheckWithin"/>.</summary>
    public bool TakeDueCheck()
    {
        lock (_lock)
        {
            if (_checkAt > holder.Time.GetTimestamp())
                return false;
            _checkAt = long.MaxValue;
            return true;
        }
    }

    /// <summary>Reads rows that reflect all erasures that this member knows of.</summary>
    public async Task<(Dictionary<Guid, ValueRow> Rows, ImmutableArray<Peer> Members)> ReadAsync(
        IReadOnlyCollection<Guid> ids, CancellationToken cancellation)
    {
        while (true)
        {
            var wasReplayed = !NeedsReplay;
            var found = await Chain.ReadAsync(sender, ids, cancellation);
            if (wasReplayed && !NeedsReplay)
                return found;
            await ReplayAsync(cancellation);
        }
    }

    /// <summary>After a restore, repeats the erasures that the chain has lost.</summary>
    public async Task ReplayAsync(CancellationToken cancellation)
    {
        using var turn = await _replaying.TakeAsync(cancellation);
        if (!NeedsReplay)
            return;
        var history = Chain.History;
        await shelf.RecoverLogsAsync();
        foreach (var ids in shelf.ErasedIds().Chunk(ValueRules.MaxIds))
            await RepeatErasuresAsync(ids, cancellation);
        await shelf.WriteHistoryAsync(history);
        _replayed = history;
        CheckWithin(TimeSpan.Zero);
    }

    public async Task RepeatErasuresAsync(Guid[] ids, CancellationToken cancellation)
    {
        var (rows, _) = await Chain.ReadAsync(sender, ids, cancellation);
        await RequestErasureAsync(rows.Values.Where(row => row.IsFor(self)).Select(row => row.Id), cancellation);
    }

    /// <summary>Fetches a value that is missing or damaged, for a caller that waits for it.</summary>
    public Task<FetchResult> FetchNowAsync(ValueRow row, CancellationToken cancellation) => row.Length > ValueRow.SmallBytes
        ? FetchAsync([row.Id], isDamaged: true, cancellation)
        : LazyInitializer.EnsureInitialized(ref _fetches, () => new(holder.Runtime, ids => FetchAsync(ids, isDamaged: true, CancellationToken.None)))
            .RunAsync(row.Id, cancellation);

    /// <summary>Stores and acknowledges those of the values that this member should hold, and that no other call is fetching.</summary>
    public async Task<FetchResult> FetchAsync(IEnumerable<Guid> ids, bool isDamaged, CancellationToken cancellation)
    {
        using var claim = Claims.Take(ids, cancellation);
        try
        {
            return claim.Ids.Count == 0 ? new([], []) : await FetchAsync(claim, isDamaged);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // One of the values is being erased. The others are fetched again, even if they are in no queue.
            CheckWithin(TimeSpan.FromMinutes(1));
            return new([], []);
        }
    }

    public Task AcknowledgeAsync(IEnumerable<Guid> ids, CancellationToken cancellation) =>
        Chain.SendAsync(ids, some => new AcknowledgePrivateValues(sender, some), cancellation);

    /// <summary>Erases a value on the chain, and deletes this member's copy.</summary>
    public Task EraseNowAsync(Guid id, CancellationToken cancellation) =>
        LazyInitializer.EnsureInitialized(ref _erasures, () => new(holder.Runtime, async ids =>
        {
            await RequestErasureAsync(ids, CancellationToken.None);
            await EraseAsync(ids, CancellationToken.None);
            return true;
        })).RunAsync(id, cancellation);

    /// <summary>Works through the queue of erasures once.</summary>
    public async Task EraseQueuedAsync(CancellationToken cancellation)
    {
        using var turn = await _erasing.TakeAsync(cancellation);
        Guid? after = null;
        do
        {
            var page = await Chain.ReadAsync(new ListPrivateValues(sender, Work.Erase, after, ValueRules.MaxPage), cancellation);
            if (page.Ids.Length > 0)
                await EraseAsync(page.Ids, cancellation);
            after = page.Next;
        }
        while (after is not null);
    }

    private Task RequestErasureAsync(IEnumerable<Guid> ids, CancellationToken cancellation) =>
        Chain.SendAsync(ids, some => new ErasePrivateValues(sender, some), cancellation);

    /// <summary>Deletes values that the chain has erased for this member, and confirms that.</summary>
    private async Task EraseAsync(IReadOnlyCollection<Guid> ids, CancellationToken cancellation)
    {
        await Claims.EndAsync(ids).WaitAsync(cancellation);
        await shelf.EraseAsync(ids);
        await Chain.SendAsync(ids, some => new ConfirmPrivateErasures(sender, some), cancellation);
    }

    private async Task<FetchResult> FetchAsync(Claims.Claim claim, bool isDamaged)
    {
        var (found, members) = await ReadAsync(claim.Ids, claim.Token);
        var rows = claim.Ids.Select(found.GetValueOrDefault).OfType<ValueRow>().Where(row => row.IsFor(self)).ToList();
        var lacking = isDamaged ? rows : shelf.Lacking(rows);
        var (missing, reasons) = lacking.Count == 0
            ? ([], "")
            : await holder.Downloader.DownloadAsync(self, shelf, lacking, members, claim.Token);
        var awaited = rows.Except(missing).Where(row => row.StateOf(self) == HolderState.Awaiting);
        await AcknowledgeAsync(awaited.Select(row => row.Id), claim.Token);
        var name = members.FirstOrDefault(member => member.Id == sender)?.Name ?? sender;
        return new FetchResult([.. lacking.Except(missing).Select(row => row.Id)], missing.ConvertAll(row => row.Id), name, reasons);
    }
}
