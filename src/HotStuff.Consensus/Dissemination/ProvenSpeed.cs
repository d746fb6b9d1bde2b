namespace HotStuff.Consensus;

/// <summary>A lower bound on the speed of the links: what they have recently carried, and at least that of the narrowest link.</summary>
/// <remarks>
/// An idle link looks like a fast one until it is too late, so links count as narrow until there is proof. Commits prove little while CPU
/// time limits them, so the time in which a quorum acknowledges batches counts too.
/// </remarks>
internal sealed class ProvenSpeed
{
    /// <summary>5 Mbit/s, in bytes per second.</summary>
    public const double Narrowest = 625_000;

    /// <summary>The bytes of a lane that are acknowledged and timed together. The copies of fewer fit in a shaper's burst.</summary>
    public const int TimedBytes = 24_000;

    // At this speed, the default of spread-above decides. It limits the harm of a wrong measurement.
    private const double FastestTimed = 8 * 1024 * 1024;

    private static readonly TimeSpan TimingLasts = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan DoubtLasts = TimeSpan.FromSeconds(30);

    // Several times what a block takes on the narrowest link, because blocks are committed in bursts.
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(2);

    private double _bytes;
    private TimeSpan _countedAt;
    private (double Speed, TimeSpan Until) _timed;
    private TimeSpan _doubtedUntil;

    /// <summary>Counts bytes that a link must have sent.</summary>
    public void Add(double bytes, TimeSpan now) => (_bytes, _countedAt) = (BytesAt(now) + bytes, now);

    /// <summary>Counts bytes that this replica's link has delivered since <paramref name="sentAt"/>.</summary>
    public void AddTimed(double bytes, TimeSpan sentAt, TimeSpan now)
    {
        var speed = Math.Min(FastestTimed, bytes / (now - sentAt).TotalSeconds);
        if (now >= _doubtedUntil && speed >= Math.Max(Narrowest, TimedAt(now)))
            _timed = (speed, now + TimingLasts);
    }

    /// <summary>The timed speed may have caused a failed view: the link has slowed down since, or the leader has a slower one.</summary>
    public void OnViewFailed(TimeSpan now)
    {
        if (TimedAt(now) > 0)
            (_timed, _doubtedUntil) = (default, now + DoubtLasts);
    }

    /// <summary>In bytes per second.</summary>
    public double At(TimeSpan now) => Math.Max(Math.Max(Narrowest, TimedAt(now)), BytesAt(now) / Memory.TotalSeconds);

    private double TimedAt(TimeSpan now) => now < _timed.Until ? _timed.Speed : 0;

    // Unlike Math.Exp, this decay rounds alike on all platforms, so that seeds replay.
    private double BytesAt(TimeSpan now) => _bytes * Math.Max(0, 1 - ((now - _countedAt) / Memory));
}
