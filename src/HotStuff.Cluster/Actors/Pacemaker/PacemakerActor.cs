using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Schedules view timeouts and sends complaints to the next leaders. It handles <see cref="Effect.StartTimer"/> and
/// <see cref="Effect.StopTimer"/>, and replies with <see cref="ReplicaEvent.TimerFired"/>. After a timeout, the protocol signs a complaint
/// and chooses its recipients. The pacemaker sends it, and repeats it whenever the complaint timer finds the view unchanged.
/// </summary>
/// <remarks>
/// A tick carries its epoch and view, so the protocol can ignore late ones. Every view restarts a timer, so the actor reuses one timer of
/// each kind instead of Akka's, which allocate.
/// </remarks>
internal sealed class PacemakerActor : UntypedActor
{
    // Resolution of the system's timers.
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly TimeProvider _time;
    private readonly Slot[] _slots;

    /// <summary>Created by <see cref="Props"/>.</summary>
    public PacemakerActor(TimeProvider time)
    {
        _time = time;
        var self = Self;
        _slots = [.. Enum.GetValues<TimerKind>().Select(_ => new Slot(time, self))];
    }

    /// <summary>Props of the actor.</summary>
    public static Props Props(TimeProvider time) => ActorProps.Of(() => new PacemakerActor(time));

    protected override void PostStop()
    {
        foreach (var slot in _slots)
            slot.Dispose();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Effect.StartTimer start:
                _slots[(int)start.Timer.Kind].Start(new Tick(Sender, start.Timer, start.After, _time.GetTimestamp()));
                break;
            case Effect.StopTimer stop:
                _slots[(int)stop.Kind].Stop();
                break;
            case SendComplaint(var complaint, var leader):
                _log.Debug("complaining about view {0} to {1}", complaint.Statement.View.Number, leader.Address.Replica);
                leader.Target.Tell(WireEncoder.Encode(complaint, leader.Own), ActorRefs.NoSender);
                break;
            case Tick tick when _slots[(int)tick.Timer.Kind].TryEnd(tick):
                tick.Owner.Tell(new ReplicaEvent.TimerFired(tick.Timer));
                break;
            case Tick:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>A signed complaint whose safety record is already durable, and a coming leader that collects it.</summary>
    internal sealed record SendComplaint(Complaint Complaint, PeerLink To);

    private sealed record Tick(IActorRef Owner, TimerKey Timer, TimeSpan After, long Since);

    /// <summary>The reusable timer of one kind.</summary>
    private sealed class Slot : IDisposable
    {
        private readonly TimeProvider _time;
        private readonly IActorRef _actor;
        private readonly ITimer _timer;
        private volatile Tick? _running;

        public Slot(TimeProvider time, IActorRef actor)
        {
            _time = time;
            _actor = actor;
            _timer = time.CreateTimer(static slot => ((Slot)slot!).Fire(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public void Start(Tick tick)
        {
            _running = tick;
            _timer.Change(tick.After, Timeout.InfiniteTimeSpan);
        }

        public void Stop()
        {
            _running = null;
            _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        /// <summary>False if the timer was stopped or restarted since this tick.</summary>
        public bool TryEnd(Tick tick)
        {
            if (!ReferenceEquals(_running, tick))
                return false;
            _running = null;
            return true;
        }

        public void Dispose() => _timer.Dispose();

        private void Fire()
        {
            if (_running is not { } tick)
                return;
            // System timers can fire a few milliseconds early, and this one may be restarted concurrently.
            var left = tick.After - _time.GetElapsedTime(tick.Since);
            if (left > TimeSpan.Zero)
                _timer.Change(left < MinDelay ? MinDelay : left, Timeout.InfiniteTimeSpan);
            else
                _actor.Tell(tick);
        }
    }
}
