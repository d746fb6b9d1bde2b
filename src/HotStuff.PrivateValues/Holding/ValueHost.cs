using HotStuff.Cluster;
using HotStuff.Consensus;

namespace HotStuff.PrivateValues;

/// <summary>Runs a member's background work until it is stopped, and reports the problems that last.</summary>
internal sealed class ValueHost
{
    private const int MaxListed = 4096;

    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    // A shorter problem is usually the restart of a member.
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(5);

    private readonly Holder _holder;
    private readonly Synchronizer _synchronizer;
    private readonly Dictionary<object, long> _loggedAt = [];
    private readonly Job _poll;
    private volatile bool _isBusy;

    public ValueHost(Holder holder, Synchronizer synchronizer)
    {
        (_holder, _synchronizer) = (holder, synchronizer);
        _poll = new Job(PollAsync, maxPause: TimeSpan.FromSeconds(5), holder.Runtime);
    }

    public required Action<string> Warn { get; init; }

    /// <summary>The counters of the replica in this process; null if there is none.</summary>
    public required Func<NodeCounters?> Counters { get; init; }

    /// <summary>As of the last poll.</summary>
    public ValueReport Report { get; private set; } = new(Missing: 0, SetAside: 0, [], []);

    private TimeProvider Time => _holder.Time;

    public async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            Counters()?.ValueHost = _holder.Network.Fingerprint;
            _poll.Start(isPatient: true, stopping);
            await _poll.Running;
            if (stopping.IsCancellationRequested)
                break;
            if (_poll.Trouble is { } trouble && Time.GetElapsedTime(trouble.Since) >= Tolerance)
                _synchronizer.ExpireWithoutChain(stopping);
            Report = Review();
            Counters()?.Values = Report;
            await Task.Delay(_isBusy ? BusyInterval : IdleInterval, Time, stopping).Ended();
        }

        await _synchronizer.WhenIdleAsync();
    }

    private async Task<string?> PollAsync(CancellationToken stopping)
    {
        _isBusy = false;
        try
        {
            _isBusy = await _synchronizer.PollAsync(isPatient: true, stopping);
            var holders = _synchronizer.Members.SelectMany(member => member.Contacts.Where(contact => MayHave(member, contact)));
            Counters()?.ValueHolders = [.. holders.Select(contact => new ReplicaId(contact.Replica!.Value))];
        }
        catch (RefusedException refusal) when (refusal.Kind == RefusalKind.NotUnderstood)
        {
            // The version of the rules that has private values is not active yet.
        }

        return null;

        // No member may keep another's replica from being switched off.
        bool MayHave(Peer member, Contact contact) =>
            _holder.Hosts.NodeOf(contact.Replica) is { } node && (node.Member ?? member.Id) == member.Id;
    }

    /// <summary>Logs what is new, and what has lasted for a while.</summary>
    private ValueReport Review()
    {
        var problems = _synchronizer.Jobs.Prepend(_poll).Select(job => (Source: (object)job, job.Trouble))
            .Where(one => Lasts(one.Trouble) && one.Trouble!.Problem != Job.Again)
            .Select(one => (one.Source, one.Trouble!.Problem)).ToList();
        var (missing, setAside, listed) = (0L, 0L, new List<ListedValue>());
        foreach (var holding in _holder.Holdings)
        {
            var sender = _synchronizer.Members.FirstOrDefault(member => member.Id == holding.Sender)?.Name ?? holding.Sender;
            var (lacking, until) = (holding.Missing.All.FindAll(one => Lasts(one.Trouble)), holding.SetAside.Until);
            if (lacking is [var first, .. var others])
                problems.Add((holding, first.Trouble.Problem + (others.Count > 0 ? $"; {others.Count} more are missing" : "")));
            (missing, setAside) = (missing + lacking.Count, setAside + until.Count);
            listed.AddRange(lacking.Select(one => new ListedValue(sender, one.Id, SetAsideUntil: null)));
            listed.AddRange(until.Take(MaxListed)
                .Select(one => new ListedValue(sender, one.Key, DateTimeOffset.FromUnixTimeMilliseconds(one.Value))));
        }

        if (setAside > Report.SetAside)
            Warn($"the chain does not know {setAside} of this host's values, which it keeps for up to 30 days: see 'inspect values'");
        foreach (var (source, problem) in problems)
        {
            if (_loggedAt.TryGetValue(source, out var at) && Time.GetElapsedTime(at) < LogInterval)
                continue;
            _loggedAt[source] = Time.GetTimestamp();
            Warn(problem);
        }

        foreach (var source in _loggedAt.Keys.Except(problems.Select(one => one.Source)).ToList())
            _loggedAt.Remove(source);
        return new ValueReport(missing, setAside, [.. problems.Select(one => one.Problem).Distinct()], listed);
    }

    private bool Lasts(Trouble? trouble) => trouble is not null && Time.GetElapsedTime(trouble.Since, trouble.At) >= Tolerance;
}
