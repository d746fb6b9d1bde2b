namespace HotStuff.StateMachine;

/// <summary>Measures how long a request has been running. It counts polls, which leaves out the pauses of the process.</summary>
internal sealed class HangDetector(RunningRequest running, TimeSpan? timeout = null)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>A request that runs this long is said to hang.</summary>
    public static readonly TimeSpan Threshold = TimeSpan.FromSeconds(5);

    private long _stamp;

    /// <summary>For how long the request of the last poll had been running.</summary>
    public TimeSpan Duration { get; private set; }

    public bool HasTimedOut => Duration >= timeout;

    /// <summary>Call it once per <see cref="Interval"/>. Returns whether a request hangs or has timed out.</summary>
    public bool Poll()
    {
        var stamp = running.Stamp;
        Duration = stamp != 0 && stamp == _stamp ? Duration + Interval : TimeSpan.Zero;
        _stamp = stamp;
        if (Duration < Threshold && !HasTimedOut)
            return false;
        running.MarkHung(stamp);
        return true;
    }
}
