using HotStuff.Consensus;
using Xunit.Abstractions;

namespace HotStuff.Simulation.Tests;

[Trait("Run", "long")]
public class WorldTests(ITestOutputHelper output)
{
    public static TheoryData<string> Protocols => [.. ProtocolRules.Names];

    [VariantTheory]
    [InlineData("chained", 1, 50)]
    [InlineData("hotstuff2", 2, 100)]
    [InlineData("basic", 3, 100)]
    public void Whatever_goes_wrong_small_committees_are_safe_and_live_once_the_network_is_calm(string protocol, int replicas, int seeds) =>
        AssertHolds(protocol, replicas, 1, TestDepth.Of(seeds));

    /// <summary>With four replicas, the next test runs the first 100 seeds.</summary>
    [Theory]
    [Trait("Run", "long")]
    [InlineData("chained", 4, 101, 200)]
    [InlineData("hotstuff2", 4, 101, 200)]
    [InlineData("basic", 4, 101, 200)]
    [InlineData("fast", 4, 101, 200)]
    [InlineData("fast", 9, 1, 30)]
    [InlineData("chained", 7, 1, 50)]
    [InlineData("hotstuff2", 7, 1, 50)]
    [InlineData("basic", 7, 1, 50)]
    [InlineData("chained", 10, 1, 30)]
    public void Whatever_goes_wrong_the_cluster_is_safe_and_live_once_the_network_is_calm(string protocol, int replicas, int first, int last) =>
        AssertHolds(protocol, replicas, first, last);

    [Theory]
    [MemberData(nameof(Protocols))]
    [Trait("Run", "long")]
    public void Every_kind_of_fault_occurs_in_a_range_of_seeds_and_breaks_nothing(string protocol)
    {
        var counters = AssertHolds(protocol, 4, 1, 100);

        Assert.All(counters.Figures(), figure => Assert.True(figure.Value > 0, figure.Name));
        // To rule out chance, each of these must occur in at least three runs.
        Assert.All(
            [counters.ViewChanges, counters.Lost, counters.CutOff, counters.Filtered, counters.Duplicated, counters.Overtaken, counters.Crashes, counters.ByzantineActs, counters.Resends],
            figure => Assert.True(figure > 33));
        Assert.True(counters.Commands > 500 && counters.Acknowledged > 500);
    }

    [Fact]
    public void Every_kind_of_fault_is_planned_when_it_is_asked_for_and_only_then()
    {
        foreach (var kind in FaultKinds.Names.Where(name => name is not ("disk" or "improvisers")))
        {
            var spec = DefaultWorld with { Faults = [kind] };
            var planned = Enumerable.Range(1, 50).SelectMany(seed => Planner.Draw((ulong)seed, spec).Faults).ToList();

            Assert.NotEmpty(planned);
            Assert.All(planned, fault => Assert.Equal(kind, KindOf(fault)));
            Assert.DoesNotContain(planned, fault => fault is Fault.Crash { LosesWrites: true });
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public void Without_faults_nothing_goes_wrong()
    {
        var result = new SeedRange(DefaultWorld with { Faults = [] }, 1, 50).Run();

        Assert.Empty(result.Violations);
        Assert.Equal(0, result.Counters.ViewChanges + result.Counters.Lost + result.Counters.Overtaken + result.Counters.Crashes + result.Counters.ByzantineActs);
        Assert.Equal(result.Counters.Acknowledged, result.Counters.Commands);
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void The_same_seed_gives_the_same_trace(string protocol)
    {
        for (var seed = 1UL; seed <= 3; seed++)
        {
            var plan = Planner.Draw(seed, DefaultWorld with { Protocol = protocol });
            World.Run(plan, out var first);
            World.Run(Planner.Draw(seed, DefaultWorld with { Protocol = protocol }), out var second);

            Assert.NotEmpty(first);
            Assert.Equal(SequenceText.Lines(first, 4), SequenceText.Lines(second, 4));
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_run_is_the_same_whether_it_is_traced_or_not() => AssertSameWhenTraced(1, 4);

    [Fact]
    [Trait("Run", "long")]
    public void More_runs_are_the_same_whether_they_are_traced_or_not() => AssertSameWhenTraced(5, 20);

    [Fact]
    [Trait("Run", "long")]
    public void A_range_gives_the_same_on_one_core_as_on_many() => AssertSameOnManyCores(1, 8);

    [Fact]
    [Trait("Run", "long")]
    public void A_longer_range_gives_the_same_on_one_core_as_on_many() => AssertSameOnManyCores(9, 60);

    [Fact]
    public void An_exception_in_a_replica_is_a_violation()
    {
        var result = World.Run(Planner.Draw(1, DefaultWorld with { Faults = [], Rules = () => new Mistaken(new ChainedRules()) { MayVoteFor = (_, _, _) => throw new InvalidOperationException("mistaken") } }));

        Assert.Equal("NeverThrows", result.Violation!.Invariant);
        Assert.Contains("mistaken", result.Violation.Message, StringComparison.Ordinal);
    }

    private static void AssertSameWhenTraced(ulong first, ulong last)
    {
        for (var seed = first; seed <= last; seed++)
        {
            var plan = Planner.Draw(seed, DefaultWorld);
            Assert.Equal(World.Run(plan).Counters.Figures(), World.Run(plan, out _).Counters.Figures());
        }
    }

    private static void AssertSameOnManyCores(int first, int last) => Assert.Equal(
        new SeedRange(DefaultWorld, first, last).Run(threads: 1).Counters.Figures(),
        new SeedRange(DefaultWorld, first, last).Run(threads: 4).Counters.Figures());

    private WorldCounters AssertHolds(string protocol, int replicas, int first, int last)
    {
        var result = new SeedRange(DefaultWorld with { Protocol = protocol, Replicas = replicas }, first, last).Run();

        output.WriteLine(string.Join(", ", result.Counters.Figures().Select(figure => $"{figure.Name} {figure.Value}")));
        Assert.True(
            result.Violations.Count == 0,
            string.Join('\n', result.Violations.OrderBy(found => found.Key).Take(5).Select(found => $"seed {found.Key}: {found.Value}")));
        return result.Counters;
    }

    private static string KindOf(Fault fault) => fault switch
    {
        Fault.Loss => FaultKinds.Loss,
        Fault.Duplication => FaultKinds.Duplication,
        Fault.Reordering => FaultKinds.Reordering,
        Fault.Partition => FaultKinds.Partition,
        Fault.Filter => FaultKinds.Filter,
        Fault.Crash => FaultKinds.Crash,
        Fault.Restore => FaultKinds.Restore,
        Fault.Blackout => FaultKinds.Blackout,
        Fault.Reconfigure => FaultKinds.Reconfigure,
        Fault.Clock => FaultKinds.Clock,
        Fault.ClockSet => FaultKinds.Time,
        Fault.Stall => FaultKinds.Stall,
        Fault.Load => FaultKinds.Load,
        Fault.Pipelining => FaultKinds.Pipelining,
        Fault.HostileClient => FaultKinds.Clients,
        Fault.Settings => FaultKinds.Settings,
        Fault.ShortViews => FaultKinds.Timeouts,
        Fault.Pruning => FaultKinds.Snapshots,
        Fault.Byzantine => FaultKinds.Byzantine,
        _ => throw new ArgumentException($"{fault} has no kind", nameof(fault)),
    };
}
