namespace HotStuff.PrivateValues;

/// <summary>The values that a member holds of one sender, and how it fetches them. Each step is safe to repeat. Thread-safe.</summary>
internal sealed class Holding
{
    // A holder that sends just enough could otherwise keep a value unreported for days.
    private static readonly TimeSpan SlowInterval = TimeSpan.FromSeconds(15);

    private readonly Holder _holder;
    private readonly Batcher<FetchResult> _fetches;
    private readonly Lock _lock = new();
    private long _checkAt;

    public Holding(Holder holder, string self, string sender)
    {
        (_holder, Self, Sender, Shelf) = (holder, self, sender, holder.ShelfOf(self, sender));
        (Claims, Missing) = (new Claims(holder.Runtime), new MissingValues(holder.Time));
        (SetAside, Eraser) = (new SetAside(Shelf), new Eraser(holder, this));
        _fetches = new(holder.Runtime, ids => FetchAsync(ids, isDamaged: true, CancellationToken.None));
    }

    public string Self { get; }

    public string Sender { get; }

    public Shelf Shelf { get; }

    public Claims Claims { get; }

    public Partials Partials { get; } = new();

    public MissingValues Missing { get; }

    public SetAside SetAside { get; }

    public Eraser Eraser { get; }

    /// <summary>Asks for a <see cref="ShelfCheck"/>.</summary>
    public void CheckWithin(TimeSpan delay)
    {
        lock (_lock)
            _checkAt = Math.Min(_checkAt, _holder.Time.GetTimestamp() + (long)(delay.TotalSeconds * _holder.Time.TimestampFrequency));
    }

    /// <summary>True at first, and once after each due <see cref="CheckWithin"/>.</summary>
    public bool TakeDueCheck()
    {
        lock (_lock)
        {
            if (_checkAt > _holder.Time.GetTimestamp())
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
            var wasReplayed = !Eraser.NeedsReplay;
            var found = await _holder.Chain.ReadAsync(Sender, ids, cancellation);
            if (wasReplayed && !Eraser.NeedsReplay)
                return found;
            await Eraser.ReplayAsync(cancellation);
        }
    }

    /// <summary>Fetches a value that is missing or damaged, for a caller that waits for it.</summary>
    public Task<FetchResult> FetchNowAsync(ValueRow row, CancellationToken cancellation) =>
        row.Length > ValueRow.SmallBytes ? FetchAsync([row.Id], isDamaged: true, cancellation) : _fetches.RunAsync(row.Id, cancellation);

    /// <summary>Stores and acknowledges those of the values that this member should hold, and that no other call is fetching.</summary>
    public async Task<FetchResult> FetchAsync(IEnumerable<Guid> ids, bool isDamaged, CancellationToken cancellation)
    {
        using var claim = Claims.Take(ids, cancellation);
        try
        {
            return claim.Ids.Count == 0 ? new([], []) : await FetchAsync(claim, isDamaged, cancellation);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // One of the values is being erased. The others are fetched again, even if they are in no queue.
            CheckWithin(TimeSpan.FromSeconds(10));
            return new([], []);
        }
    }

    public Task AcknowledgeAsync(IEnumerable<Guid> ids, CancellationToken cancellation) =>
        _holder.Chain.SendAsync(ids, some => new AcknowledgePrivateValues(Sender, some), cancellation);

    /// <summary>Stops awaiting values, because they have arrived or are no longer wanted.</summary>
    public void Forget(IReadOnlyCollection<Guid> ids)
    {
        Partials.Remove(ids);
        Missing.Remove(ids);
    }

    private async Task<FetchResult> FetchAsync(Claims.Claim claim, bool isDamaged, CancellationToken cancellation)
    {
        var (found, members) = await ReadAsync(claim.Ids, claim.Token);
        var rows = claim.Ids.Select(found.GetValueOrDefault).OfType<ValueRow>().Where(row => row.IsFor(Self)).ToList();
        var lacking = isDamaged ? rows : Shelf.Lacking(rows);
        var name = members.FirstOrDefault(member => member.Id == Sender)?.Name ?? Sender;
        var download = _holder.Downloader.DownloadAsync(this, lacking, members, claim.Token);
        while (!await download.EndsWithinAsync(SlowInterval, _holder.Time))
            Missing.Add(new FetchResult([], Shelf.Lacking(lacking).ConvertAll(row => row.Id), name, "its transfer is slow"));
        var (missing, reasons) = await download;
        var absent = missing.Select(row => row.Id).ToHashSet();
        var result = new FetchResult([.. lacking.Select(row => row.Id).Except(absent)], [.. absent], name, reasons);
        Forget([.. claim.Ids.Except(absent)]);
        Missing.Add(result);
        var stored = rows.FindAll(row => !absent.Contains(row.Id));
        SetAside.Remove(stored.ConvertAll(row => row.Id));
        // An erasure must wait for this command, which could otherwise run after the value was deleted and granted again.
        await AcknowledgeAsync(stored.Where(row => row.StateOf(Self) == HolderState.Awaiting).Select(row => row.Id), cancellation);
        return result;
    }
}
