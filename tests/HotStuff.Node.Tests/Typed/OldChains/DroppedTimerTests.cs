using static HotStuff.Typed.Tests.FailedTimerTests;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class DroppedTimerTests
{
    [Fact]
    public void Format_5_drops_a_failed_timer_and_reports_that_for_a_day()
    {
        var rents = new Rents();
        var (chain, labels) = (new Blocks(rents, format: 5), ((IExplainedMachine)rents).Labels!);
        chain.Send(new FailedTimerTests.Start());
        chain.Send(new Cause(Trouble.Exception));

        chain.Next(TimeSpan.MillisecondsPerDay).Run(Envelope.Tick);
        chain.Next(TimeSpan.MillisecondsPerDay - 1).Run(Envelope.Tick);

        Assert.DoesNotContain(rents.OwnEntriesOf(), kind => kind is 't' or 'y');
        Assert.Equal(new("Charge", Failures: null), labels.FailedTimer);
        chain.Next().Run(Envelope.Tick);
        Assert.Null(labels.FailedTimer);
    }
}
