namespace HotStuff.PrivateValues;

/// <summary>The background work for one sender's values.</summary>
internal sealed class SenderJobs
{
    public static readonly TimeSpan ShortPause = TimeSpan.FromSeconds(5);
    public static readonly TimeSpan LongPause = TimeSpan.FromMinutes(5);

    private readonly Holder _holder;
    private readonly Dictionary<Work, Job> _queues = [];
    private readonly ShelfCheck _check;
    private readonly Job _due;
    private readonly Job _clean;
    private readonly Job _refill;
    private readonly Job _setAside;
    private volatile bool _needsRefill;

    public SenderJobs(Holder holder, Holding holding)
    {
        (_holder, Holding, _check) = (holder, holding, new ShelfCheck(holder, holding));
        _queues[Work.Erase] = new Job(EraseAsync, ShortPause, holder.Runtime);
        foreach (var queue in new[] { Work.FetchSmall, Work.FetchLarge })
        {
            Deliveries.Add(new Delivery(holder, holding, queue));
            _queues[queue] = new Job(Deliveries[^1].RunAsync, ShortPause, holder.Runtime);
        }

        _due = new Job(ExpireAsync, ShortPause, holder.Runtime);
        _clean = new Job(CleanAsync, LongPause, holder.Runtime);
        _refill = new Job(_check.RefillAsync, LongPause, holder.Runtime);
        _setAside = new Job(_check.ExpireAsync, LongPause, holder.Runtime);
    }

    public Holding Holding { get; }

    public List<Delivery> Deliveries { get; } = [];

    public TimeSpan CheckTime { get; private set; }

    public IEnumerable<Job> All => _queues.Values.Concat([_due, _clean, _refill, _setAside]);

    // A chain in memory has its own clock.
    private long ChainTime => _holder.Chain.Capabilities.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The backlog is null for a host that is not active.</summary>
    public void Start(Backlog? backlog, bool isPatient, CancellationToken stopping)
    {
        foreach (var (queue, job) in _queues)
            Start(job, backlog?.Queues.Contains(queue) is true);
        Start(_due, backlog?.Due <= ChainTime);
        Start(_setAside, Holding.SetAside.First <= _holder.Time.GetUtcNow().ToUnixTimeMilliseconds());
        if (_clean.Running.IsCompleted && (Holding.TakeDueCheck() || Holding.Eraser.NeedsReplay || _clean.Trouble is not null))
            _clean.Start(isPatient, stopping);
        if (!_refill.Running.IsCompleted || !(_needsRefill || _refill.Trouble is not null))
            return;
        _needsRefill = false;
        _refill.Start(isPatient, stopping);

        void Start(Job job, bool hasWork)
        {
            if (hasWork)
                job.Start(isPatient, stopping);
            else
                job.Settle();
        }
    }

    private async Task<string?> EraseAsync(CancellationToken stopping)
    {
        await Holding.Eraser.EraseQueuedAsync(stopping);
        return null;
    }

    /// <summary>One command at a time, so that the other members' commands never wait for many.</summary>
    private async Task<string?> ExpireAsync(CancellationToken stopping)
    {
        while (await _holder.Chain.SendAsync(new ExpireDuePrivateValues(Holding.Sender), stopping) is var count && count > 0)
        {
            if (count < ValueRules.MaxIds)
                return null;
        }

        // Another holder was first, or this machine's clock is ahead.
        return Job.Again;
    }

    private async Task<string?> CleanAsync(CancellationToken stopping)
    {
        var start = _holder.Time.GetTimestamp();
        try
        {
            return await _check.CleanAsync(stopping);
        }
        finally
        {
            (CheckTime, _needsRefill) = (_holder.Time.GetElapsedTime(start), true);
        }
    }
}
