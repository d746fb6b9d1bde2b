namespace HotStuff.PrivateValues;

/// <summary>
/// Asks the chain what a member has to do, and starts that work. Each sender has its own jobs, so a slow one delays only its own values.
/// One caller at a time may poll.
/// </summary>
internal sealed class Synchronizer
{
    private static readonly TimeSpan ShortPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongPause = TimeSpan.FromMinutes(5);

    private readonly Holder _holder;
    private readonly ValueServer _server;
    private readonly Job _publication;
    private readonly Job _expiry;
    private volatile ImmutableDictionary<string, SenderJobs> _senders = ImmutableDictionary<string, SenderJobs>.Empty;
    private Contact? _contact;
    private bool _hasPublished;

    public Synchronizer(Holder holder)
    {
        (_holder, _server) = (holder, new ValueServer(holder));
        _publication = new Job(PublishAsync, maxPause: TimeSpan.FromSeconds(30), holder.Time);
        _expiry = new Job(RemoveExpiredAsync, LongPause, holder.Time);
    }

    public IEnumerable<Job> Jobs => _senders.Values.SelectMany(sender => sender.All).Append(_publication).Append(_expiry);

    public Task WhenIdle => Task.WhenAll(Jobs.Select(job => job.Running));

    public async Task<Contact> ListenAsync(CancellationToken cancellation) =>
        _contact = await _holder.Network.ListenAsync(_server, cancellation);

    /// <summary>Returns whether a queue has work.</summary>
    /// <param name="isPatient">Whether jobs keep their pauses after a problem.</param>
    /// <param name="stopping">Also ends the jobs.</param>
    public async Task<bool> PollAsync(bool isPatient, CancellationToken stopping)
    {
        var (self, members, backlogs) = await _holder.ReadOverviewAsync(stopping);
        _server.Admit(members);
        // This also replaces a contact that a restore has brought back, or that a thief of the member's key has published.
        if (!members.Any(member => member.Id == self && member.Contact == _contact))
            _publication.Start(isPatient, stopping);
        else if (_publication.Trouble is { } last && _holder.Time.GetElapsedTime(last.At) > TimeSpan.FromMinutes(1))
            _publication.Settle();

        var known = backlogs.Select(backlog => backlog.Sender).Concat(_senders.IsEmpty ? _holder.StoredSenders(self) : []).Append(self);
        foreach (var sender in known.Where(sender => !_senders.ContainsKey(sender)))
            _senders = _senders.Add(sender, new SenderJobs(_holder, await _holder.HoldingOfAsync(sender, stopping)));
        foreach (var (sender, jobs) in _senders)
            jobs.Start(backlogs.FirstOrDefault(backlog => backlog.Sender == sender)?.Queues ?? [], isPatient, stopping);
        return backlogs.Any(backlog => backlog.Queues.Length > 0);
    }

    /// <summary>Deletes by this machine's clock, for a member that is cut off from the chain, or has been removed.</summary>
    public void ExpireWithoutChain(CancellationToken stopping) => _expiry.Start(isPatient: true, stopping);

    private async Task<string?> PublishAsync(CancellationToken stopping)
    {
        await _holder.Chain.SendAsync(new PublishPrivateContact(_contact!), stopping);
        if (!Interlocked.Exchange(ref _hasPublished, true))
            return null;
        // The other host may have confirmed erasures in this one's place.
        foreach (var jobs in _senders.Values)
            jobs.Holding.CheckWithin(TimeSpan.FromSeconds(30));
        return $"another host of this member has private values too: set {PrivateValueOptions.Section}:Enabled to false in all but one";
    }

    private async Task<string?> RemoveExpiredAsync(CancellationToken stopping)
    {
        foreach (var shelf in _holder.Shelves)
            await shelf.RemoveExpiredAsync(_holder.Time.GetUtcNow().ToUnixTimeMilliseconds());
        // If the clock is wrong, the values are fetched again.
        foreach (var jobs in _senders.Values)
            jobs.Holding.CheckWithin(TimeSpan.FromHours(1));
        return null;
    }

    private sealed class SenderJobs
    {
        private readonly Dictionary<Work, Job> _queues = [];
        private readonly Job _clean;
        private readonly Job _refill;
        private volatile bool _needsRefill;

        public SenderJobs(Holder holder, Holding holding)
        {
            Holding = holding;
            _queues[Work.Erase] = new Job(EraseAsync, ShortPause, holder.Time);
            foreach (var queue in new[] { Work.FetchSmall, Work.FetchLarge })
                _queues[queue] = new Job(new Delivery(holder, holding, queue).RunAsync, ShortPause, holder.Time);
            var check = new ShelfCheck(holder, holding);
            _clean = new Job(CleanAsync, LongPause, holder.Time);
            _refill = new Job(check.RefillAsync, LongPause, holder.Time);

            async Task<string?> EraseAsync(CancellationToken stopping)
            {
                await holding.EraseQueuedAsync(stopping);
                return null;
            }

            async Task<string?> CleanAsync(CancellationToken stopping)
            {
                var problem = await check.CleanAsync(stopping);
                _needsRefill = true;
                return problem;
            }
        }

        public Holding Holding { get; }

        public IEnumerable<Job> All => _queues.Values.Append(_clean).Append(_refill);

        public void Start(ImmutableArray<Work> queues, bool isPatient, CancellationToken stopping)
        {
            foreach (var (queue, job) in _queues)
            {
                if (queues.Contains(queue))
                    job.Start(isPatient, stopping);
                else
                    job.Settle();
            }

            if (_clean.Running.IsCompleted && (Holding.TakeDueCheck() || Holding.NeedsReplay || _clean.Trouble is not null))
                _clean.Start(isPatient, stopping);
            if (!_refill.Running.IsCompleted || !(_needsRefill || _refill.Trouble is not null))
                return;
            _needsRefill = false;
            _refill.Start(isPatient, stopping);
        }
    }
}
