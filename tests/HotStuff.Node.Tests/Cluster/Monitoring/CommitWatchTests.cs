using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>A replica reports a stall only while commands are pending, and only after more time than leader changes take.</summary>
public sealed class CommitWatchTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    private readonly ManualTime _time = new();
    private readonly CommitWatch _watch;

    public CommitWatchTests() => _watch = new CommitWatch(_time);

    [Fact]
    public void A_stall_is_detected_and_is_cleared_by_the_next_commit()
    {
        Assert.Null(Look(commands: 7, oldest: 1, after: 0));
        Assert.Null(Look(commands: 7, oldest: 1, after: 30));
        Assert.Equal(TimeSpan.FromSeconds(31), Look(commands: 7, oldest: 1, after: 1));
        Assert.Null(Look(commands: 8, oldest: 1, after: 5));
        Assert.Null(Look(commands: 8, oldest: 1, after: 30));
    }

    [Fact]
    public void An_idle_replica_reports_no_stall_even_if_each_check_finds_a_new_command()
    {
        Assert.Null(Look(commands: 7, oldest: null, after: 0));
        Assert.Null(Look(commands: 7, oldest: 1, after: 3600));
        Assert.Null(Look(commands: 8, oldest: 1, after: 3600));
        Assert.Null(Look(commands: 9, oldest: null, after: 3600));
        Assert.Null(Look(commands: 9, oldest: 1, after: 3600));
    }

    [Fact]
    public void Batches_that_come_and_expire_are_no_stall()
    {
        for (var sequence = 1; sequence <= 5; sequence++)
            Assert.Null(Look(commands: 7, oldest: sequence, after: 20));
    }

    [Theory]
    [InlineData(4, 250, 2_000, 30)]
    [InlineData(31, 250, 2_000, 44)]
    [InlineData(4, 20_000, 2_000, 80)]
    public void Leaders_that_are_silent_one_after_the_other_are_waited_for(int replicas, int baseTimeout, int startTimeout, int seconds)
    {
        var committee = new Committee(Samples.Chain, Epoch.Genesis, replicas);
        var views = new PacemakerSettings { BaseTimeout = TimeSpan.FromMilliseconds(baseTimeout), StartTimeout = TimeSpan.FromMilliseconds(startTimeout) };

        Assert.Equal(TimeSpan.FromSeconds(seconds), CommitWatch.Bound(committee, views));
    }

    private TimeSpan? Look(long commands, int? oldest, int after)
    {
        _time.Advance(TimeSpan.FromSeconds(after));
        return _watch.Look(commands, oldest is { } sequence ? new BatchKey(default, sequence, 1) : null, Bound);
    }
}
