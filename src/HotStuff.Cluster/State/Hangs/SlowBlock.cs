using Akka.Event;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>Notices a block whose commands and timers all return, but together take as long as a hang.</summary>
/// <remarks>It names a sample, which most likely is of the kind that takes the time. So it never leads to a ban or an exit.</remarks>
internal sealed class SlowBlock(ILoggingAdapter log)
{
    private Height _height;
    private bool _wasRunning;
    private bool _isLogged;

    /// <summary>Null unless a block is slow.</summary>
    public NamedRequest? Sample { get; private set; }

    public TimeSpan Duration { get; private set; }

    /// <summary>Call it once per <see cref="HangDetector.Interval"/>, with the request that is running, unless that one hangs.</summary>
    public void Poll(RequestMark? running)
    {
        Duration += HangDetector.Interval;
        // A read may also run between blocks.
        if (running is not { Request.IsRead: false })
        {
            // A single poll can fall between two requests.
            (Sample, _wasRunning) = (_wasRunning ? Sample : null, false);
            return;
        }

        _wasRunning = true;
        if (running.Request.Height != _height)
            (_height, Duration, Sample, _isLogged) = (running.Request.Height, TimeSpan.Zero, null, false);
        if (Duration < HangDetector.Threshold)
            return;
        Sample ??= running.Request;
        if (!_isLogged)
            log.Warning("one block has been running for {0:0} s, now {1}: see {2}", Duration.TotalSeconds, running, NamedRequest.Manual);
        _isLogged = true;
    }
}
