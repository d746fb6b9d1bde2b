using Akka.Actor;
using Akka.TestKit;

namespace HotStuff.Cluster.Tests;

/// <summary>The virtual time of a <see cref="TestScheduler"/>.</summary>
internal sealed class SchedulerTime(TestScheduler scheduler) : TimeProvider
{
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => scheduler.Now;

    public override long GetTimestamp() => scheduler.Now.UtcTicks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(scheduler, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Fires once for each call of Change.</summary>
    private sealed class Timer(TestScheduler scheduler, Action callback) : ITimer
    {
        private int _changes;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var change = ++_changes;
            if (dueTime == Timeout.InfiniteTimeSpan)
                return true;
            ((IActionScheduler)scheduler).ScheduleOnce(dueTime, () =>
            {
                if (change == _changes)
                    callback();
            });
            return true;
        }

        public void Dispose() => _changes++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
