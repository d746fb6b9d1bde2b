using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

/// <summary>Bugs injected into the rules are found, and their counterexamples are shrunk.</summary>
public class ShrinkingTests
{
    [Fact]
    public void A_mistake_in_the_rules_is_found_and_shrunk_to_a_short_schedule() => AssertShrinks("commits one certificate early");

    [Theory]
    [Trait("Run", "long")]
    [InlineData("never commits")]
    [InlineData("never votes")]
    public void A_mistake_that_stops_the_cluster_is_found_and_shrunk_too(string mistake) => AssertShrinks(mistake);

    [Fact]
    public void A_run_without_a_violation_cannot_be_shrunk() =>
        Assert.Throws<ArgumentException>(() => Shrinking.Shrink(World.Run(Planner.Draw(1, DefaultWorld with { Faults = [] }))));

    private static void AssertShrinks(string mistake)
    {
        var spec = DefaultWorld with { Rules = () => Make(mistake) };
        var found = Enumerable.Range(1, 100).Select(seed => World.Run(Planner.Draw((ulong)seed, spec))).FirstOrDefault(result => result.Violation is not null);
        Assert.True(found is not null, mistake);

        var shortest = Shrinking.Shrink(found);

        Assert.Equal(found.Violation!.Invariant, shortest.Violation!.Invariant);
        Assert.InRange(shortest.Plan.Faults.Length, 0, Math.Min(found.Plan.Faults.Length, 5));
        Assert.Equal(shortest.Violation, World.Run(shortest.Plan).Violation);
    }

    private static Mistaken Make(string mistake) => mistake switch
    {
        "commits one certificate early" => new Mistaken(new ChainedRules()) { CommitsAfter = new HotStuff2Rules().CommitAfter },
        "never commits" => new Mistaken(new BasicRules()) { CommitsAfter = (_, _) => null },
        _ => new Mistaken(new ChainedRules()) { MayVoteFor = (_, _, _) => false },
    };
}
