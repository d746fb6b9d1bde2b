using Akka.Actor;
using Akka.Event;

namespace HotStuff.Network;

/// <summary>Counts rejections and logs each reason at most once per <see cref="Interval"/>, to prevent log flooding. Thread-safe.</summary>
internal sealed class RefusalLog(ActorSystem system, TimeProvider time)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly ILoggingAdapter _log = Logging.GetLogger(system, "transport");
    private readonly TransportCounters _counters = TransportCounters.Of(system);
    private readonly long[] _written = new long[Enum.GetValues<TransportRefusal>().Length];

    /// <summary>Counts a rejection. In the log, <paramref name="problem"/> follows the remote address.</summary>
    public void Refuse(TransportRefusal reason, Address remote, string? problem = null)
    {
        _counters.Count(reason);
        ref var written = ref _written[(int)reason];
        var (before, now) = (Interlocked.Read(ref written), time.GetTimestamp());
        if ((before == 0 || time.GetElapsedTime(before, now) >= Interval)
            && Interlocked.CompareExchange(ref written, now, before) == before)
        {
            _log.Warning(
                problem is null
                    ? "refused what {0}:{1} sent: {2} ({3} so far; logged at most once every {4} s)"
                    : "{0}:{1} {2} ({3} so far; logged at most once every {4} s)",
                remote.Host,
                remote.Port,
                problem ?? reason.ToString(),
                _counters.Refused(reason),
                (int)Interval.TotalSeconds);
        }
    }
}
