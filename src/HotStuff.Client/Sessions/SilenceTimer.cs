namespace HotStuff.Client.Sessions;

/// <summary>Cancels the read of a connection on which a replica's heartbeats no longer arrive.</summary>
/// <remarks>
/// TCP cannot notice this if a proxy acknowledges for a replica that it has lost. Any bytes count, so a long frame on a slow link is no
/// silence. The timer counts its own ticks during a read, so neither is a pause of this process or a slow handler.
/// </remarks>
internal sealed class SilenceTimer : IAsyncDisposable
{
    private const int MaxTicks = 6;

    private static readonly TimeSpan Period = TcpSetup.MaxSilence / MaxTicks;

    private readonly HostRuntime _runtime;
    private readonly CancellationTokenSource _source;
    private readonly ITimer _timer;
    private volatile bool _isReading;
    private int _ticks;

    public SilenceTimer(HostRuntime runtime, CancellationToken cancellation)
    {
        _runtime = runtime;
        _source = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _timer = runtime.Time.CreateTimer(_ => Tick(), null, Period, Period);
    }

    /// <summary>Returns the token for the read.</summary>
    public CancellationToken BeginRead()
    {
        Volatile.Write(ref _ticks, 0);
        _isReading = true;
        return _source.Token;
    }

    public void EndRead() => _isReading = false;

    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        _source.Dispose();
    }

    private void Tick()
    {
        if (_isReading && Interlocked.Increment(ref _ticks) > MaxTicks)
            _ = _runtime.CancelAsync(_source);
    }
}
