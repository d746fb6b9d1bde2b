using Akka.Event;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>Ends the process when a read has run for this long. Nothing else can interrupt the state machine.</summary>
internal sealed record ReadTimeout(TimeSpan After, Action Exit);

/// <summary>Logs a request that hangs, and applies the <see cref="ReadTimeout"/>.</summary>
internal sealed class HangWatch(RunningRequest running, Func<OwnerNames> names, ReadTimeout? timeout, ILoggingAdapter log)
{
    private readonly HangDetector _detector = new(running, timeout?.After);
    private readonly SlowBlock _block = new(log);
    private NamedRequest? _hung;
    private bool _hasAnnouncedExit;

    /// <summary>Null unless a request or a block hung at the last poll.</summary>
    public NamedRequest? Hung => _hung ?? _block.Sample;

    public TimeSpan Duration => _hung is null ? _block.Duration : _detector.Duration;

    /// <summary>Call it once per <see cref="HangDetector.Interval"/>.</summary>
    public void Poll()
    {
        PollRequest();
        _block.Poll(_hung is null ? running.Read(names()) : null);
    }

    private void PollRequest()
    {
        var before = Duration;
        if (!_detector.Poll() || running.Read(names()) is not { IsHung: true } mark)
        {
            if (_hung is not null)
                log.Warning("{0} has returned after {1:0} s", _hung, before.TotalSeconds);
            (_hung, _hasAnnouncedExit) = (null, false);
            return;
        }

        if (_hung is null)
            log.Warning("{0} has been running for {1:0} s: see {2}", mark, _detector.Duration.TotalSeconds, NamedRequest.Manual);
        _hung = mark.Request;
        // A command would hang again after the restart.
        if (!_hung.IsRead || !_detector.HasTimedOut)
            return;
        // The time until the next poll lets the line reach the log.
        if (_hasAnnouncedExit)
            timeout!.Exit();
        else
            log.Error("exiting, because {0} has been running for {1:0} s; the next start rejects it", Hung, Duration.TotalSeconds);
        _hasAnnouncedExit = true;
    }
}
