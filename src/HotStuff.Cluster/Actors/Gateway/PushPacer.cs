using HotStuff.ClientProtocol;

namespace HotStuff.Cluster.Gateway;

/// <summary>Decides when pushed pages are written, so that many subscribers do not delay a block's results. Thread-safe.</summary>
/// <remarks>
/// A page for each of a hundred subscribers would fill the thread pool just when the host's own client needs it to read the results. So
/// only a few pages in each interval leave at once. One thread writes the others after a pause, with one write for each connection.
/// </remarks>
internal sealed class PushPacer : IDisposable
{
    public const int MaxUnpaced = 8;

    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(4);

    private readonly Lock _lock = new();
    private readonly HostRuntime _runtime;
    private readonly ITimer _pause;
    private readonly HashSet<FrameSender> _held = [];
    private long _intervalBegan;
    private int _inInterval;

    public PushPacer(HostRuntime runtime)
    {
        _runtime = runtime;
        _pause = runtime.Time.CreateTimer(_ => Flush(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Queues a page, and never writes on the caller's thread. False if the connection's queue is full or closed.</summary>
    public bool TrySend(FrameSender connection, Push push)
    {
        lock (_lock)
        {
            if (_runtime.Time.GetElapsedTime(_intervalBegan) >= Interval)
                (_intervalBegan, _inInterval) = (_runtime.Time.GetTimestamp(), 0);
            if (++_inInterval <= MaxUnpaced)
                return connection.TrySendSoon(FrameType.Push, push, _runtime);
            if (_held.Count == 0)
                _pause.Change(Interval, Timeout.InfiniteTimeSpan);
            _held.Add(connection);
            return connection.TryHold(FrameType.Push, push);
        }
    }

    public void Dispose() => _pause.Dispose();

    private void Flush()
    {
        FrameSender[] due;
        lock (_lock)
        {
            due = [.. _held];
            _held.Clear();
        }

        foreach (var connection in due)
            connection.Flush();
    }
}
