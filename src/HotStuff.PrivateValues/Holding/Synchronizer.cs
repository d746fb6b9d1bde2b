namespace HotStuff.PrivateValues;

/// <summary>
/// Asks the chain what a member has to do, and starts that work. Each sender has its own jobs, so a slow one delays only its own values.
/// One caller at a time may poll.
/// </summary>
internal sealed class Synchronizer
{
    // Limits repeated comparisons to a twentieth of the time.
    private const int PausePerCheckTime = 20;

    // Another host's acknowledgements and erasures are in no queue, so a host with siblings compares its files all the time.
    private static readonly TimeSpan SiblingInterval = TimeSpan.FromSeconds(5);

    private readonly Holder _holder;
    private readonly ValueServer _server;
    private readonly Job _publication;
    private readonly Job _expiry;
    private readonly Job _handover;
    private readonly Job _release;
    private readonly Job _tidying;
    private volatile ImmutableSortedDictionary<string, SenderJobs> _senders =
        ImmutableSortedDictionary.Create<string, SenderJobs>(StringComparer.Ordinal);
    private Contact? _contact;
    private bool _hasPublished;
    private bool _isContactTaken;
    private bool _hadSiblings;
    private long? _leftSince;

    /// <param name="holder">The member.</param>
    /// <param name="tidy">Work that runs once the member is known, and again until it returns no problem.</param>
    public Synchronizer(Holder holder, Func<CancellationToken, Task<string?>>? tidy = null)
    {
        (_holder, _server) = (holder, new ValueServer(holder));
        _publication = new Job(PublishAsync, maxPause: TimeSpan.FromSeconds(30), holder.Runtime);
        _expiry = new Job(RemoveExpiredAsync, SenderJobs.LongPause, holder.Runtime);
        var succession = new Succession(holder);
        _handover = new Job(succession.HandOverAsync, SenderJobs.ShortPause, holder.Runtime);
        _release = new Job(succession.ReleaseAsync, SenderJobs.LongPause, holder.Runtime);
        _tidying = new Job(tidy ?? (_ => Task.FromResult<string?>(null)), SenderJobs.LongPause, holder.Runtime);
    }

    public IEnumerable<Job> Jobs =>
        _senders.Values.SelectMany(sender => sender.All).Concat([_publication, _expiry, _handover, _release, _tidying]);

    /// <summary>The members of the last poll.</summary>
    public ImmutableArray<Peer> Members { get; private set; } = [];

    public async Task WhenIdleAsync()
    {
        await Task.WhenAll(Jobs.Select(job => job.Running));
        await Task.WhenAll(_senders.Values.SelectMany(sender => sender.Deliveries).Select(delivery => delivery.WhenIdle));
    }

    public async Task<Contact> ListenAsync(CancellationToken cancellation) =>
        _contact = _holder.Hosts.Describe(await _holder.Network.ListenAsync(_server, cancellation));

    /// <summary>Returns whether a queue has work.</summary>
    /// <param name="isPatient">Whether jobs keep their pauses after a problem.</param>
    /// <param name="stopping">Also ends the jobs.</param>
    public async Task<bool> PollAsync(bool isPatient, CancellationToken stopping)
    {
        var overview = await _holder.ReadOverviewAsync(stopping);
        var (self, backlogs, role) = (overview.Self, overview.Senders, _holder.Role);
        _server.Admit(Members = overview.Members);
        if (_senders.IsEmpty || _tidying.Trouble is not null)
            _tidying.Start(isPatient, stopping);
        Announce(overview, role, isPatient, stopping);

        var known = backlogs.Select(backlog => backlog.Sender).Concat(_senders.IsEmpty ? _holder.FirstSenders(overview) : []).Append(self);
        foreach (var sender in known.Where(sender => !_senders.ContainsKey(sender)))
            _senders = _senders.Add(sender, new SenderJobs(_holder, await _holder.HoldingOfAsync(sender, stopping)));
        WatchSiblings(role, isPatient, stopping);
        var work = role == HostRole.Active ? backlogs : [];
        foreach (var (sender, jobs) in _senders)
            jobs.Start(work.FirstOrDefault(backlog => backlog.Sender == sender), isPatient, stopping);
        return work.Any(backlog => backlog.Queues.Length > 0);
    }

    /// <summary>Deletes by this machine's clock, for a member that is cut off from the chain, or has been removed.</summary>
    public void ExpireWithoutChain(CancellationToken stopping) => _expiry.Start(isPatient: true, stopping);

    /// <summary>Keeps this host's contact on the chain until it has left, and handed everything over.</summary>
    private void Announce(Overview overview, HostRole role, bool isPatient, CancellationToken stopping)
    {
        var listed = overview.Members.Where(member => member.Id == overview.Self).SelectMany(member => member.Contacts)
            .FirstOrDefault(contact => contact.Replica == _contact!.Replica);
        // Hosts without a replica share one contact, which a host that is switched off leaves to the other.
        var isYielded = _hasPublished && _contact!.IsLeaving && listed is { IsLeaving: false };
        var isNeeded = role != HostRole.Leaving || (!isYielded && _holder.HasValues(overview.Self));
        // This also replaces a contact that a restore has brought back, or that a thief of the member's key has published.
        if (isNeeded && listed != _contact && _publication.Running.IsCompleted)
        {
            _isContactTaken = listed is not null;
            _publication.Start(isPatient, stopping);
        }
        else if (_publication.Trouble is { } last && _holder.Time.GetElapsedTime(last.At) > TimeSpan.FromMinutes(1))
        {
            _publication.Settle();
        }

        if (role == HostRole.Leaving && listed is not null && !isYielded)
            _handover.Start(isPatient, stopping);
        else
            _handover.Settle();
    }

    private void WatchSiblings(HostRole role, bool isPatient, CancellationToken stopping)
    {
        var wishes = _holder.Siblings.Select(sibling => _holder.Hosts.WishOf(sibling.Contact)).ToList();
        var hasSiblings = wishes.Exists(wish => wish != HostRole.Joining);
        foreach (var jobs in hasSiblings || _hadSiblings ? _senders.Values : [])
            jobs.Holding.CheckWithin(TimeSpan.FromTicks(Math.Max(SiblingInterval.Ticks, jobs.CheckTime.Ticks * PausePerCheckTime)));
        _hadSiblings = hasSiblings;

        // The other host may still register values for a while.
        _leftSince = role == HostRole.Active && wishes.Contains(HostRole.Leaving) ? _leftSince ?? _holder.Time.GetTimestamp() : null;
        if (_leftSince is { } since && _holder.Time.GetElapsedTime(since) >= ShelfCheck.RegistrationTime)
            _release.Start(isPatient, stopping);
        else
            _release.Settle();
    }

    private async Task<string?> PublishAsync(CancellationToken stopping)
    {
        if (_holder.Grants?.WhyUnfit is { } unfit)
            return unfit;
        await _holder.Chain.SendAsync(new PublishPrivateContact(_contact!), stopping);
        if (!Interlocked.Exchange(ref _hasPublished, true) || !_isContactTaken)
            return null;
        // The other host may have confirmed erasures in this one's place.
        foreach (var jobs in _senders.Values)
            jobs.Holding.CheckWithin(TimeSpan.FromSeconds(30));
        return $"another host of this member takes this one's place: set {PrivateValueOptions.Section}:Enabled to false in one";
    }

    private async Task<string?> RemoveExpiredAsync(CancellationToken stopping)
    {
        var now = _holder.Time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var holding in _holder.Holdings)
            holding.Forget([.. holding.Partials.Rows.Where(row => row.EraseAt <= now).Select(row => row.Id)]);
        foreach (var shelf in _holder.Shelves)
            await shelf.RemoveExpiredAsync(now);
        // If the clock is wrong, the values are fetched again.
        foreach (var jobs in _senders.Values)
            jobs.Holding.CheckWithin(TimeSpan.FromHours(1));
        return null;
    }
}
