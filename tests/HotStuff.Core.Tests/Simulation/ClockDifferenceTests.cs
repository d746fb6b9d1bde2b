using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Simulation.Tests;

/// <summary>A replica with a wrong clock counts as faulty. It must report that, or its operator may stop another replica.</summary>
[Trait("Run", "long")]
public sealed class ClockDifferenceTests
{
    [Fact]
    public void Proposals_that_waited_while_the_machine_stood_still_say_nothing_about_its_clock()
    {
        var clocks = new OtherClocks(needed: 2, tolerated: TimeSpan.FromSeconds(10));
        var clock = DateTimeOffset.UnixEpoch.AddYears(50);
        Propose(late: 0);
        clock += TimeSpan.FromMinutes(1);
        // All proposals in flight arrive at once, and then the cluster is idle.
        for (var late = 60; late > 20; late--)
            Propose(late);
        Assert.Null(clocks.Difference);

        // A clock that is ahead makes all proposals look late.
        for (var i = 0; i < 4; i++)
        {
            clock += TimeSpan.FromSeconds(3);
            Propose(late: 20);
        }

        Assert.Equal(TimeSpan.FromSeconds(-20), clocks.Difference);
        Propose(late: 0);
        Assert.Null(clocks.Difference);

        void Propose(int late)
        {
            for (var proposer = 1; proposer < 4; proposer++)
                clocks.Compare(new ReplicaId(proposer), clock - TimeSpan.FromSeconds(late), clock);
        }
    }

    [Fact]
    public void No_replica_blames_its_clock_after_all_clocks_were_ahead_and_are_set_right()
    {
        var cluster = new SimulatedCluster(4, WorldPlan.Options with { Limits = DefaultWorld.Limits }, protocol: DefaultProtocol);
        var client = new ModelClientSigner(cluster.Keys.Committee.Chain, 1);
        cluster.Start();
        foreach (var replica in cluster.Replicas)
            replica.ClockSet = TimeSpan.FromHours(8);
        SubmitCommands(cluster, client, first: 1);

        cluster.Replicas[2].ClockSet = TimeSpan.Zero;
        SubmitCommands(cluster, client, first: 31);
        Assert.NotNull(cluster.Replicas[2].Status.ClockDifference);
        foreach (var replica in cluster.Replicas)
            replica.ClockSet = TimeSpan.Zero;
        SubmitCommands(cluster, client, first: 61);

        Assert.All(cluster.Replicas, replica => Assert.Null(replica.Status.ClockDifference));
    }

    [Theory]
    [InlineData(-15)]
    [InlineData(15)]
    [InlineData(-100_000)]
    public void Only_a_replica_whose_clock_is_wrong_says_that_it_differs(int seconds)
    {
        var cluster = new SimulatedCluster(4, WorldPlan.Options with { Limits = DefaultWorld.Limits }, protocol: DefaultProtocol);
        var client = new ModelClientSigner(cluster.Keys.Committee.Chain, 1);
        cluster.Start();
        cluster.Replicas[2].ClockSet = TimeSpan.FromSeconds(seconds);
        SubmitCommands(cluster, client, first: 1);

        var difference = cluster.Replicas[2].Status.ClockDifference;
        Assert.Equal(-Math.Sign(seconds), Math.Sign(difference!.Value.Ticks));
        Assert.InRange(difference.Value.Duration().TotalSeconds, Math.Abs(seconds) - 8, Math.Abs(seconds) + 8);
        Assert.All(cluster.Replicas.Where(replica => replica.Node != 2), replica => Assert.Null(replica.Status.ClockDifference));

        cluster.Replicas[2].ClockSet = TimeSpan.Zero;
        SubmitCommands(cluster, client, first: 31);
        Assert.Null(cluster.Replicas[2].Status.ClockDifference);
    }

    private static void SubmitCommands(SimulatedCluster cluster, ModelClientSigner client, int first)
    {
        for (var i = first; i < first + 30; i++)
        {
            cluster.Submit(new ReplicaId(i % 4), CommandBatch.Create(
                cluster.Keys.Committee.Chain, client, i, new Height(long.MaxValue), [KeyValueCommand.Increment("n"u8, 1)]));
            cluster.Run(TimeSpan.FromMilliseconds(300));
        }
    }
}
