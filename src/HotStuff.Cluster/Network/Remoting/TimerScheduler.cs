using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace HotStuff.Network;

/// <summary>
/// Akka's scheduler on the timers of a <see cref="TimeProvider"/>. Akka's own scheduler wakes two threads on every tick of its wheel, even
/// if nothing is due.
/// </summary>
internal class TimerScheduler(Config config, ILoggingAdapter log, TimeProvider time) : SchedulerBase(config, log), IDisposable
{
    // The limit of the system's timers is 49 days.
    private static readonly TimeSpan MaxDelay = TimeSpan.FromDays(30);

    private volatile bool _isStopped;

    public TimerScheduler(Config config, ILoggingAdapter log)
        : this(config, log, HostRuntime.Default.Time)
    {
    }

    public override TimeSpan MonotonicClock => time.GetElapsedTime(0);

    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    protected override DateTimeOffset TimeNow => time.GetUtcNow();

    /// <summary>Ends the repeated jobs. Single ones still run, because dispatchers use them to stop their threads.</summary>
    public void Dispose() => _isStopped = true;

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        InternalScheduleOnce(delay, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        InternalScheduleRepeatedly(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        InternalScheduleOnce(delay, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        InternalScheduleRepeatedly(initialDelay, interval, action.Run, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        RunAfter(delay, action, cancelable?.Token ?? default);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable)
    {
        var cancellation = cancelable?.Token ?? default;
        RunAfter(initialDelay, Repeat, cancellation);

        void Repeat()
        {
            if (_isStopped)
                return;
            Run(action);
            RunAfter(interval, Repeat, cancellation);
        }
    }

    private void RunAfter(TimeSpan delay, Action action, CancellationToken cancellation)
    {
        var started = time.GetTimestamp();
        var registration = default(CancellationTokenRegistration);
        var timer = time.CreateTimer(_ => Fire(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        registration = cancellation.UnsafeRegister(static canceled => ((ITimer)canceled!).Dispose(), timer);
        // Timers round down to whole milliseconds.
        var due = delay < MaxDelay ? TimeSpan.FromMilliseconds(Math.Ceiling(delay.TotalMilliseconds)) : MaxDelay;
        timer.Change(due, Timeout.InfiniteTimeSpan);

        void Fire()
        {
            registration.Unregister();
            if (cancellation.IsCancellationRequested)
                return;
            // System timers can fire a few milliseconds early.
            if (delay - time.GetElapsedTime(started) is { Ticks: > 0 } left)
                RunAfter(left, action, cancellation);
            else
                Run(action);
        }
    }

    private void Run(Action action)
    {
        try
        {
            action();
        }
        catch (Exception problem)
        {
            // As in Akka's scheduler. On a timer's thread, the exception would end the process that hosts the replica.
            Log.Error(problem, "a scheduled job failed");
        }
    }
}
