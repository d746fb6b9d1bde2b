using System.Collections.Immutable;
using HotStuff.Typed;

namespace HotStuff.Cluster.Tests;

[Trait("Run", "long")]
public sealed class FastForwardTests
{
    [Fact]
    public void A_timer_of_30_days_runs_at_its_time_and_only_seconds_are_simulated()
    {
        using var cluster = ActorCluster.Start(() => new Reminders());
        var start = cluster.Now;
        cluster.Send(new Remind(TimeSpan.FromDays(30), Times: 1));

        cluster.FastForward(TimeSpan.FromDays(29));
        Assert.Single(cluster.Read(new GetRuns()).WaitForResponse());
        cluster.FastForward(TimeSpan.FromDays(2));

        Assert.Equal(start.AddDays(30), cluster.Read(new GetRuns()).WaitForResponse()[^1], TimeSpan.FromSeconds(1));
        Assert.Equal(start.AddDays(31), cluster.Now, TimeSpan.FromSeconds(2));
        Assert.InRange(cluster.World.Agenda.Now.TotalSeconds, 0, 10);
    }

    [Fact]
    public void Timers_that_set_timers_run_for_years_while_a_replica_is_cut_off()
    {
        using var cluster = ActorCluster.Start(() => new Reminders(), new() { Authorities = ["alpha"] });
        var start = cluster.Now;
        cluster.As("alpha").Send(new Remind(TimeSpan.FromDays(400), Times: 3)).WaitForResponse();
        cluster.Partition(0);

        cluster.FastForward(TimeSpan.FromDays(2000));
        cluster.Heal();
        cluster.AdvanceUntilSameState();

        Assert.Equal([0, 400, 800, 1200], cluster.As("alpha").Read(new GetRuns()).WaitForResponse().Select(run => (run - start).Days));
    }

    [Fact]
    public void Without_a_quorum_the_time_passes_and_the_timer_runs_afterwards()
    {
        using var cluster = ActorCluster.Start(() => new Reminders());
        var start = cluster.Now;
        cluster.Send(new Remind(TimeSpan.FromDays(1), Times: 1)).WaitForResponse();
        cluster.Kill(0);
        cluster.Kill(1);

        cluster.FastForward(TimeSpan.FromDays(30));
        cluster.Restart(0);

        Assert.Equal([0, 30], cluster.Read(new GetRuns()).WaitForResponse().Select(run => (run - start).Days));
        Assert.Throws<ArgumentOutOfRangeException>("duration", () => cluster.FastForward(TimeSpan.FromDays(-1)));
        Assert.Throws<ArgumentOutOfRangeException>("duration", () => cluster.FastForward(TimeSpan.MaxValue));
    }

    [Fact]
    public void A_timer_of_every_minute_cannot_make_a_year_slow()
    {
        using var cluster = ActorCluster.Start(() => new Reminders(), new() { Replicas = 1 });
        cluster.Send(new Remind(TimeSpan.FromMinutes(1), Times: int.MaxValue));

        cluster.FastForward(TimeSpan.FromDays(365));

        Assert.Equal(1 + 1000 + 1, cluster.Read(new GetRuns()).WaitForResponse().Length);
    }

    public sealed record Remind(TimeSpan After, int Times) : ICommand<DateTimeOffset>;

    public sealed record GetRuns : IQuery<ImmutableArray<DateTimeOffset>>;

    private sealed class Reminders : TypedStateMachine
    {
        private readonly Table<int, DateTimeOffset> _runs = new("runs");

        public DateTimeOffset Apply(Remind remind)
        {
            if (remind.Times > 0)
                Schedule(Now + remind.After, remind with { Times = remind.Times - 1 });
            return _runs[-remind.Times] = Now;
        }

        public ImmutableArray<DateTimeOffset> Query(GetRuns get) => [.. _runs.Select(row => row.Value)];
    }
}
