using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

public class ViewLengthsTests
{
    private static readonly PacemakerSettings Settings = new() { BaseTimeout = Ms(500), MaxTimeout = Ms(10_000) };

    private TimeSpan _now;
    private long _view;

    [Theory]
    [InlineData(4, 2, 500)]
    [InlineData(4, 400, 1_600)]
    [InlineData(4, 5_000, 10_000)]
    [InlineData(0, 400, 500)]
    public void The_timeout_spans_several_typical_views_within_its_base_and_cap(int views, int length, int expected)
    {
        var lengths = new ViewLengths(Settings, views);
        Pass(lengths, 10, _ => length);

        Assert.Equal(Ms(expected), Start(lengths, TimerKind.View));
        Assert.Equal(Settings.BaseTimeout, Start(lengths, TimerKind.Recovery));
    }

    [Theory]
    [InlineData(4, 2, 50)]
    [InlineData(4, 80, 80)]
    [InlineData(0, 80, 50)]
    public void A_wait_for_a_message_on_its_way_lasts_at_least_a_usual_view(int views, int length, int expected)
    {
        var lengths = new ViewLengths(Settings, views);
        Pass(lengths, 10, _ => length);

        Assert.All([TimerKind.Delta, TimerKind.Fetch], kind => Assert.Equal(Ms(expected), Start(lengths, kind, Ms(50))));
    }

    [Fact]
    public void Full_links_do_not_raise_the_timeout_by_which_slow_leaders_are_judged() =>
        Assert.Equal(Settings.BaseTimeout, new ViewLengths(Settings, 4) { AreLinksFull = true }.BaseTimeout);

    [Fact]
    public void Slow_leaders_in_a_third_of_the_views_do_not_lengthen_the_timeout()
    {
        var lengths = new ViewLengths(Settings, 4);
        Pass(lengths, 100, view => view % 3 == 0 ? 490 : 2);

        Assert.Equal(Settings.BaseTimeout, lengths.Timeout);
    }

    [Fact]
    public void The_timeout_returns_to_its_base_when_views_are_short_again()
    {
        var lengths = new ViewLengths(Settings, 4);
        Pass(lengths, 100, _ => 400);
        Pass(lengths, 20, _ => 2);

        Assert.Equal(Settings.BaseTimeout, lengths.Timeout);
    }

    [Fact]
    public void Views_that_timed_out_do_not_count()
    {
        var lengths = new ViewLengths(Settings, 4);
        Pass(lengths, 100, _ => 500, EntryReason.TimeoutCertificate);

        Assert.Equal(Settings.BaseTimeout, lengths.Timeout);
    }

    private static TimeSpan Ms(int count) => TimeSpan.FromMilliseconds(count);

    private TimeSpan Start(ViewLengths lengths, TimerKind kind, TimeSpan? after = null)
    {
        var start = new Effect.StartTimer(new TimerKey(kind, Epoch.Genesis, new View(_view)), after ?? Settings.BaseTimeout);
        return ((Effect.StartTimer)lengths.Follow(start, _now)).After;
    }

    private void Pass(ViewLengths lengths, int views, Func<int, int> length, EntryReason reason = EntryReason.QuorumCertificate)
    {
        for (var i = 0; i < views; i++)
        {
            Start(lengths, TimerKind.View);
            _now += Ms(length(i));
            lengths.Follow(new Effect.EnteredView(new View(++_view), new ReplicaId(0), reason), _now);
        }
    }
}
