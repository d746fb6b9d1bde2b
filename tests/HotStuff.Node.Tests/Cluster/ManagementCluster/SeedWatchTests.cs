using Akka.Actor;
using Akka.TestKit;

namespace HotStuff.Cluster.Tests;

/// <summary>A member whose seeds come and go, in virtual time.</summary>
public sealed class SeedWatchTests : Akka.TestKit.Xunit2.TestKit
{
    private static readonly Address Seed = new("akka.tcp", "ops", "seed", 4053);
    private static readonly Address Other = new("akka.tcp", "ops", "replica", 4053);

    private readonly TaskCompletionSource _found = new();
    private Address[] _reachable = [Other];
    private bool _answers = true;
    private int _asked;

    public SeedWatchTests()
        : base("""
            akka.scheduler.implementation = "Akka.TestKit.TestScheduler, Akka.TestKit"
            """) => ActorOfAsTestActorRef<SeedWatch>(SeedWatch.Props(new SeedWatch.Setup([Seed], () => _reachable, AnswersAsync, _found)));

    [Fact]
    public async Task A_reachable_seed_outside_the_cluster_is_detected()
    {
        Look(5);
        Assert.Equal(0, _asked);
        Look(1);
        Assert.Equal(1, _asked);
        await _found.Task.WaitAsync(TimeSpan.FromSeconds(20));
    }

    [Fact]
    public void Seeds_are_not_probed_while_one_is_a_member_or_briefly_absent()
    {
        for (var i = 0; i < 3; i++)
        {
            _reachable = [Other, Seed];
            Look(20);
            _reachable = [Other];
            Look(5);
        }

        Assert.Equal(0, _asked);
    }

    [Fact]
    public void Seeds_that_are_down_are_waited_for()
    {
        _answers = false;
        Look(6);
        AwaitAssert(() =>
        {
            Look(1);
            Assert.InRange(_asked, 3, int.MaxValue);
        });
        Assert.False(_found.Task.IsCompleted);
    }

    private void Look(int times)
    {
        for (var i = 0; i < times; i++)
            ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromSeconds(5));
    }

    private Task<bool> AnswersAsync(Address seed)
    {
        Assert.Equal(Seed, seed);
        _asked++;
        return Task.FromResult(_answers);
    }
}
