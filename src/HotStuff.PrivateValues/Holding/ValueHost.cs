namespace HotStuff.PrivateValues;

/// <summary>Runs a member's background work until it is stopped, and reports the problems that last.</summary>
internal sealed class ValueHost
{
    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    // A shorter problem is usually the restart of a member.
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(5);

    private readonly Synchronizer _synchronizer;
    private readonly TimeProvider _time;
    private readonly Dictionary<Job, (long Since, long At)> _logged = [];
    private readonly Job _poll;
    private volatile bool _isBusy;

    public ValueHost(Holder holder, Synchronizer synchronizer)
    {
        (_synchronizer, _time) = (synchronizer, holder.Time);
        _poll = new Job(PollAsync, maxPause: TimeSpan.FromSeconds(5), holder.Runtime);
    }

    public required Action<string> Warn { get; init; }

    /// <summary>Called after each successful poll.</summary>
    public required Action Polled { get; init; }

    public IEnumerable<string> Problems => Troubled.Select(job => job.Trouble?.Problem).OfType<string>().Distinct();

    private IEnumerable<Job> Troubled => _synchronizer.Jobs.Prepend(_poll)
        .Where(job => job.Trouble is { } trouble && _time.GetElapsedTime(trouble.Since, trouble.At) >= Tolerance);

    public async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            _poll.Start(isPatient: true, stopping);
            await _poll.Running;
            if (stopping.IsCancellationRequested)
                break;
            if (_poll.Trouble is { } trouble && _time.GetElapsedTime(trouble.Since) >= Tolerance)
                _synchronizer.ExpireWithoutChain(stopping);
            LogProblems();
            await Task.Delay(_isBusy ? BusyInterval : IdleInterval, _time, stopping).Ended();
        }

        await _synchronizer.WhenIdle;
    }

    private async Task<string?> PollAsync(CancellationToken stopping)
    {
        _isBusy = false;
        try
        {
            _isBusy = await _synchronizer.PollAsync(isPatient: true, stopping);
            Polled();
        }
        catch (RefusedException refusal) when (refusal.Kind == RefusalKind.NotUnderstood)
        {
            // The version of the rules that has private values is not active yet.
        }

        return null;
    }

    private void LogProblems()
    {
        foreach (var job in Troubled)
        {
            if (job.Trouble is not { } trouble
                || (_logged.TryGetValue(job, out var last) && last.Since == trouble.Since && _time.GetElapsedTime(last.At) < LogInterval))
            {
                continue;
            }

            _logged[job] = (trouble.Since, _time.GetTimestamp());
            Warn(trouble.Problem);
        }
    }
}
