using HotStuff.Typed;

namespace HotStuff.NodeSimulation.Tests;

public sealed class FaultSimulationTests
{
    [Fact]
    [Trait("Run", "long")]
    public void A_broken_invariant_is_reported_with_a_seed_that_replays_it()
    {
        var failure = Assert.Throws<TestKitException>(() => FaultSimulation.Run(() => new Counter(), () => new Counting(limit: 2)));
        var seed = int.Parse(failure.Message.Split(' ')[1], System.Globalization.CultureInfo.InvariantCulture);

        var replayed = Assert.Throws<TestKitException>(() => FaultSimulation.Run(
            () => new Counter(), () => new Counting(limit: 2), new FaultSimulationOptions { FirstSeed = seed, Seeds = 1 }));

        Assert.Contains("fails the check Invariant", failure.Message, StringComparison.Ordinal);
        Assert.IsType<Xunit.Sdk.InRangeException>(failure.InnerException);
        Assert.Equal(failure.Message, replayed.Message);
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_state_machine_that_is_not_deterministic_fails()
    {
        var instances = 0;

        var failure = Assert.Throws<TestKitException>(() => FaultSimulation.Run(
            () => new Counter(step: Interlocked.Increment(ref instances)),
            () => new Counting(limit: long.MaxValue),
            new FaultSimulationOptions { Seeds = 1 }));

        Assert.Matches("diverged|different states|does not fit its blocks|after the faults", failure.Message.Split('\n')[0]);
    }

    [Fact]
    public void An_exception_in_a_timer_is_reported()
    {
        var failure = Assert.Throws<TestKitException>(() => FaultSimulation.Run(
            () => new BrokenTimer(), () => new Counting(limit: long.MaxValue), new FaultSimulationOptions { Replicas = 1, Seeds = 1 }));

        Assert.Contains("Ring has thrown InvalidOperationException: a bug", failure.Message, StringComparison.Ordinal);
        Assert.IsType<InvalidOperationException>(failure.InnerException);
    }

    [Fact]
    [Trait("Run", "long")]
    public void The_latest_version_of_the_rules_is_active_before_the_first_request() => FaultSimulation.Run(
        () => new CounterVersion2(), () => new AskingForVersion(), new FaultSimulationOptions { Seeds = 1, AllowNoSuccess = true });

    public sealed record Add : ICommand<long>;

    public sealed record Ring : ICommand<long>;

    public sealed record Total : IQuery<long>;

    [Since(2)]
    public sealed record ActiveVersion : IQuery<int>;

    private class Counter(int step = 1) : TypedStateMachine
    {
        private readonly Table<int, long> _totals = new("totals");

        public long Apply(Add add) => _totals[0] = _totals.GetValueOrDefault(0) + step;

        public long Query(Total total) => _totals.GetValueOrDefault(0);
    }

    private sealed class BrokenTimer : TypedStateMachine
    {
        public long Apply(Add add)
        {
            Schedule(Now, new Ring());
            return 0;
        }

        public long Apply(Ring ring) => throw new InvalidOperationException("a bug");

        public long Query(Total total) => 0;
    }

    private sealed class CounterVersion2 : Counter
    {
        public override int LatestVersion => 2;

        public int Query(ActiveVersion query) => Version;
    }

    private sealed class Counting(long limit) : IWorkload
    {
        public Task RequestAsync(TypedClient client, Random random) => client.SendAsync(new Add());

        public async Task CheckAsync(TypedClient client) => Assert.InRange(await client.ReadAsync(new Total()), 0, limit);
    }

    private sealed class AskingForVersion : IWorkload
    {
        public async Task RequestAsync(TypedClient client, Random random) => Assert.Equal(2, await client.ReadAsync(new ActiveVersion()));

        public Task CheckAsync(TypedClient client) => Task.CompletedTask;
    }
}
