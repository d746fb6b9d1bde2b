using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;

namespace HotStuff.Network;

/// <summary>Counts rejections and logs each reason at most once per <see cref="Interval"/>, to prevent log flooding. Thread-safe.</summary>
/// <remarks>Each authenticated peer has its own interval, so that other callers cannot keep its name out of the log.</remarks>
internal sealed class RefusalLog(ActorSystem system, TimeProvider time)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly ILoggingAdapter _log = Logging.GetLogger(system, "transport");
    private readonly TransportCounters _counters = TransportCounters.Of(system);
    private readonly Lock _lock = new();
    private readonly Dictionary<(TransportRefusal Reason, ReplicaId? Peer), long> _written = [];

    /// <summary>Counts a rejection. In the log, <paramref name="problem"/> follows the remote address.</summary>
    public void Refuse(TransportRefusal reason, Address remote, string? problem = null, ReplicaId? peer = null)
    {
        _counters.Count(reason);
        if (!TryBeginInterval(reason, peer))
            return;
        _log.Warning(
            problem is null
                ? "refused what {0}:{1} sent: {2} ({3} so far; logged at most once every {4} s)"
                : "{0}:{1} {2} ({3} so far; logged at most once every {4} s)",
            peer is null ? remote.Host : $"{NodeOwners.Of(system).Label(peer.Value)} at {remote.Host}",
            remote.Port,
            problem ?? reason.ToString(),
            _counters.Refused(reason),
            (int)Interval.TotalSeconds);
    }

    private bool TryBeginInterval(TransportRefusal reason, ReplicaId? peer)
    {
        lock (_lock)
        {
            if (_written.TryGetValue((reason, peer), out var written) && time.GetElapsedTime(written) < Interval)
                return false;
            foreach (var over in _written.Where(entry => time.GetElapsedTime(entry.Value) >= Interval))
                _written.Remove(over.Key);
            _written[(reason, peer)] = time.GetTimestamp();
            return true;
        }
    }
}
