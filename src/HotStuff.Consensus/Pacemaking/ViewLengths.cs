namespace HotStuff.Consensus;

/// <summary>Stretches all timers when views take long, as on wide-area networks. Measures view lengths from a replica's effects.</summary>
/// <remarks>
/// Uses the median length of the last successful views. Byzantine leaders lead too few of those views to raise the median.
/// </remarks>
/// <param name="settings">The durations for a fast network.</param>
/// <param name="viewsInTimeout">The number of typical views that a timeout must cover; 0 disables stretching.</param>
internal sealed class ViewLengths(PacemakerSettings settings, int viewsInTimeout)
{
    private const int Kept = 31;
    private const int MinSamples = 7;

    // A full link queues and drops packets, and TCP can take this long to retransmit one.
    private static readonly TimeSpan ViewOnFullLinks = TimeSpan.FromMilliseconds(400);

    private readonly TimeSpan[] _lengths = new TimeSpan[Kept];
    private long _count;
    private (View View, TimeSpan At)? _began;
    private TimeSpan _last = settings.StartTimeout;
    private TimeSpan _median;

    /// <summary>Stretches the timers at once. The median would follow only after 16 views, which may all time out.</summary>
    public bool AreLinksFull { get; set; }

    /// <summary>The stretched base timeout, or the last view's if that was longer.</summary>
    public TimeSpan Timeout => Stretch(_last > settings.BaseTimeout ? _last : settings.BaseTimeout);

    /// <summary>The stretched base timeout, without back-off or the allowances for a start and for full links.</summary>
    public TimeSpan BaseTimeout => Stretch(settings.BaseTimeout, minView: TimeSpan.Zero);

    /// <summary>The lower quartile, which leaves out views whose leaders waited for commands; null without enough samples.</summary>
    public TimeSpan? Short { get; private set; }

    /// <summary>Observes an effect, and returns it with a stretched duration if it starts a timer.</summary>
    public Effect Follow(Effect effect, TimeSpan now)
    {
        switch (effect)
        {
            // A view is measured from the start of its timer. An idle replica runs no view timer, so idle time is not counted.
            case Effect.StartTimer { Timer: { Kind: TimerKind.View, View: var view } } timer when _began?.View != view:
                (_began, _last) = ((view, now), timer.After);
                break;
            case Effect.StopTimer { Kind: TimerKind.View }:
                _began = null;
                break;
            case Effect.EnteredView { Reason: EntryReason.QuorumCertificate } entered when _began?.View.Next == entered.View:
                Add(now - _began.Value.At);
                break;
        }

        // Some timers are not stretched: the recovery timeout is the operator's bound on network delay, and the others already
        // follow the view length.
        if (effect is not Effect.StartTimer start
            || start.Timer.Kind is TimerKind.Recovery or TimerKind.Lanes or TimerKind.Batch or TimerKind.Relay or TimerKind.Abstention)
        {
            return effect;
        }

        // The Delta and fetch timers wait for a message in flight, so they last at least one typical view, which is about one round trip.
        var min = start.Timer.Kind is TimerKind.Delta or TimerKind.Fetch && viewsInTimeout > 0 ? _median : TimeSpan.Zero;
        var after = Max(Stretch(start.After), min);
        return after == start.After ? start : start with { After = after };
    }

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private TimeSpan Stretch(TimeSpan duration) => Stretch(duration, AreLinksFull ? ViewOnFullLinks : TimeSpan.Zero);

    private TimeSpan Stretch(TimeSpan duration, TimeSpan minView)
    {
        var timeouts = duration / settings.BaseTimeout;
        // Full links set only a floor, because the timeout after a start or a back-off may be long enough already.
        var stretched = viewsInTimeout * Max(timeouts * _median, Math.Min(timeouts, 1) * minView);
        return Max(duration, stretched < settings.MaxTimeout ? stretched : settings.MaxTimeout);
    }

    private void Add(TimeSpan length)
    {
        _lengths[_count++ % Kept] = length;
        if (_count < MinSamples || (_count > Kept && _count % 4 != 0))
            return;
        Span<TimeSpan> sorted = stackalloc TimeSpan[(int)Math.Min(_count, Kept)];
        _lengths.AsSpan(0, sorted.Length).CopyTo(sorted);
        sorted.Sort();
        _median = sorted[sorted.Length / 2];
        Short = sorted[sorted.Length / 4];
    }
}
