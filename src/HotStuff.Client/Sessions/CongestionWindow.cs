namespace HotStuff.Client.Sessions;

/// <summary>Limits the bytes in flight, so that a backlog waits in the client and not in the network. Not thread-safe.</summary>
/// <remarks>
/// The window tends towards the bytes that the chain answers within a target latency. It is driven by results, which f+1 replicas confirm,
/// so it also covers queues that the client cannot see: in the kernel, in routers and between replicas. A late batch takes at most its own
/// size from the window, so the batches of honest gateways outweigh those of a faulty one.
/// </remarks>
internal sealed class CongestionWindow(ClientOptions options)
{
    /// <summary>About what a member gets committed in a second if four have uplinks of 5 Mbit/s.</summary>
    public const int MinBytes = 128 * 1024;

    // The most that an answered byte adds to the window.
    private const int MaxGain = 3;

    // On a fast network, the window grows to this multiple of the bytes in flight.
    private const int Headroom = 2;

    private const int LatenciesInTarget = 3;

    // In multiples of ResendAfter. A client that joins an overloaded chain has never seen its latency without queues.
    private const int MaxTarget = 4;

    // The window shrinks once the client has used only a small part of it for this long.
    private static readonly TimeSpan UnusedLasts = TimeSpan.FromSeconds(10);

    private readonly double _minTarget = ClientOptions.ForTimer(options.ResendAfter).TotalSeconds;
    private double? _lowestLatency;
    private long _usedAt;

    public long Bytes { get; private set; } = MinBytes;

    /// <summary>The bytes of the oldest batches that may be retried during congestion. It tends towards the same target latency.</summary>
    public long RetryBytes { get; private set; } = MinBytes;

    private double TargetSeconds => Math.Clamp(LatenciesInTarget * (_lowestLatency ?? 0), _minTarget, MaxTarget * _minTarget);

    /// <summary>Records a new batch, with which <paramref name="inFlight"/> bytes are in flight.</summary>
    public void RecordSend(long inFlight)
    {
        if (2 * Headroom * inFlight >= Bytes)
            _usedAt = options.TimeProvider.GetTimestamp();
        else if (options.TimeProvider.GetElapsedTime(_usedAt) >= UnusedLasts)
            DropUnused(inFlight);
    }

    /// <summary>
    /// Shrinks the window to the bytes in flight. The rest may stem from a time when the links were faster. Filling it would then crowd
    /// out the replicas' messages, and so delay the answers that shrink it.
    /// </summary>
    public void DropUnused(long inFlight) => Bytes = Math.Clamp(inFlight, MinBytes, Bytes);

    /// <summary>Records the answer to a batch, with which <paramref name="inFlight"/> bytes were in flight when it was sent.</summary>
    public void Record(int batchBytes, long inFlight, TimeSpan latency)
    {
        _lowestLatency = Math.Min(_lowestLatency ?? double.MaxValue, latency.TotalSeconds);
        var gain = GainAt(latency);
        // A light load says nothing about the capacity.
        if (gain < 0 || Bytes < Headroom * inFlight)
            Bytes = Math.Max(MinBytes, Bytes + (long)(gain * batchBytes));
    }

    /// <summary>Records the answer to a retried batch, with the time since its last retry.</summary>
    public void RecordRetry(int batchBytes, TimeSpan latency) =>
        RetryBytes = Math.Max(MinBytes, RetryBytes + (long)(GainAt(latency) * batchBytes));

    public void ResetRetries() => RetryBytes = MinBytes;

    /// <summary>How long that many bytes may stay in queues without any fault. It leaves time for a retry before callers give up.</summary>
    public TimeSpan TimeToDrain(long bytes) =>
        TimeSpan.FromSeconds(Math.Min(Headroom * TargetSeconds * bytes / Bytes, options.OverallTimeout.TotalSeconds / 2));

    private double GainAt(TimeSpan latency) => Math.Min((TargetSeconds / latency.TotalSeconds) - 1, MaxGain);
}
