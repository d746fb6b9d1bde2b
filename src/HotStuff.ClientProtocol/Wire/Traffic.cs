namespace HotStuff.Client.Wire;

/// <summary>Thread-safe byte counters over all connections.</summary>
internal sealed class Traffic
{
    private long _sent;
    private long _received;
    private long _queued;

    public long Sent => Interlocked.Read(ref _sent);

    public long Received => Interlocked.Read(ref _received);

    public long Queued => Interlocked.Read(ref _queued);

    public void CountSent(long bytes) => Interlocked.Add(ref _sent, bytes);

    public void CountReceived(long bytes) => Interlocked.Add(ref _received, bytes);

    public void CountQueued(long bytes) => Interlocked.Add(ref _queued, bytes);
}
