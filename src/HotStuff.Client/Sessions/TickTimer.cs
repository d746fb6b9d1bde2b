namespace HotStuff.Client.Sessions;

/// <summary>Ticks often while the client waits for something, and seldom otherwise: each tick wakes two threads. Thread-safe.</summary>
internal sealed class TickTimer : IAsyncDisposable
{
    public static readonly TimeSpan MinPeriod = TimeSpan.FromMilliseconds(5);

    private static readonly TimeSpan MaxPeriod = TimeSpan.FromMilliseconds(50);

    private readonly TimeSpan _period;
    private readonly Action _tick;
    private readonly ITimer _timer;
    private volatile bool _isDisposed;
    private bool _isSoon;

    public TickTimer(TimeProvider time, TimeSpan resendAfter, Action tick)
    {
        _period = TimeSpan.FromTicks(Math.Clamp(resendAfter.Ticks / 4, MinPeriod.Ticks, MaxPeriod.Ticks));
        _tick = tick;
        _timer = time.CreateTimer(_ => Fire(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Schedules the next tick within the short period. The first call starts the timer.</summary>
    public void TickSoon()
    {
        if (!Interlocked.Exchange(ref _isSoon, true) && !_isDisposed)
            _timer.Change(_period, 20 * _period);
    }

    public ValueTask DisposeAsync()
    {
        _isDisposed = true;
        return _timer.DisposeAsync();
    }

    private void Fire()
    {
        Volatile.Write(ref _isSoon, false);
        _tick();
    }
}
