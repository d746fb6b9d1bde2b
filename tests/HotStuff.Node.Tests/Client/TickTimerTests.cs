using HotStuff.Client.Sessions;

namespace HotStuff.Client.Tests;

public sealed class TickTimerTests
{
    [Fact]
    public async Task Requests_never_postpone_a_tick_and_without_them_there_is_one_per_second()
    {
        var (time, ticks) = (new ManualTime(), 0);
        await using var timer = new TickTimer(time, resendAfter: TimeSpan.FromSeconds(1), () => ticks++);

        for (var i = 0; i < 100; i++)
        {
            timer.TickSoon();
            time.Advance(TimeSpan.FromMilliseconds(10));
        }

        Assert.Equal(20, ticks);
        time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(25, ticks);
    }
}
