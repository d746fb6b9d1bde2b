using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>Decides how long a batch waits for its answer before it is retried. Thread-safe.</summary>
/// <remarks>
/// Retries only add load to a slow chain, so the timeout follows the minimum of the recent latencies. A faulty replica cannot inflate the
/// minimum, because the next requests use other replicas.
/// </remarks>
internal sealed class RetryTimer(ClientOptions options)
{
    private const int LatenciesInTimeout = 3;
    private const int KeptLatencies = 8;

    // The cap on the back-off, in multiples of ResendAfter.
    private const int MaxBackoff = 8;

    private readonly TimeSpan _resendAfter = ClientOptions.ForTimer(options.ResendAfter);
    private readonly Lock _lock = new();
    private readonly Queue<TimeSpan> _latencies = new();
    private long _minLatencyTicks;

    /// <summary>The minimum of the recent latencies; zero before the first.</summary>
    public TimeSpan MinLatency => TimeSpan.FromTicks(Volatile.Read(ref _minLatencyTicks));

    /// <summary>The maximum of the recent latencies; zero before the first.</summary>
    public TimeSpan MaxLatency
    {
        get
        {
            lock (_lock)
                return _latencies.DefaultIfEmpty().Max();
        }
    }

    public void RecordLatency(TimeSpan latency)
    {
        lock (_lock)
        {
            if (_latencies.Count == KeptLatencies)
                _latencies.Dequeue();
            _latencies.Enqueue(latency);
            Volatile.Write(ref _minLatencyTicks, _latencies.Min().Ticks);
        }
    }

    /// <summary>The timeout of a batch, given how many times it has already timed out.</summary>
    public TimeSpan TimeoutOf(OutstandingBatch batch)
    {
        var latency = Math.Min(MinLatency.Ticks, batch.LatencyAtTimeout?.Ticks ?? long.MaxValue);
        // However slow the chain was, a request is retried before its caller gives up.
        var first = Math.Max(_resendAfter.Ticks, Math.Min(LatenciesInTimeout * latency, options.OverallTimeout.Ticks / 2));
        var max = Math.Max(MaxBackoff * _resendAfter.Ticks, first);
        return new Backoff(TimeSpan.FromTicks(first), TimeSpan.FromTicks(max)).At(batch.Timeouts);
    }
}
