using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace HotStuff.Network.Tests;

public sealed class TimerSchedulerTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ManualTime _time = new();
    private readonly TimerScheduler _scheduler;
    private int _runs;

    public TimerSchedulerTests() => _scheduler = new TimerScheduler(Config.Empty, NoLogger.Instance, _time);

    private IAdvancedScheduler Jobs => ((IScheduler)_scheduler).Advanced;

    [Fact]
    public void A_job_beyond_the_range_of_the_systems_timers_runs_once_and_not_early()
    {
        var year = TimeSpan.FromDays(365);
        Jobs.ScheduleOnce(year, () => _runs++);

        _time.Advance(year - Second);
        Assert.Equal(0, _runs);
        _time.Advance(year);
        Assert.Equal(1, _runs);
    }

    [Fact]
    public void A_job_repeats_until_it_is_canceled_even_if_it_throws()
    {
        var job = Jobs.ScheduleRepeatedlyCancelable(Second, Second, () =>
        {
            _runs++;
            throw new InvalidOperationException();
        });

        _time.Advance(3 * Second);
        job.Cancel();
        _time.Advance(3 * Second);

        Assert.Equal(3, _runs);
    }

    [Fact]
    public void After_the_system_has_stopped_only_single_jobs_run()
    {
        Jobs.ScheduleRepeatedly(Second, Second, () => _runs += 10);
        Jobs.ScheduleOnce(Second, () => _runs++);

        _scheduler.Dispose();
        _time.Advance(3 * Second);

        Assert.Equal(1, _runs);
    }

    public void Dispose() => _scheduler.Dispose();
}
