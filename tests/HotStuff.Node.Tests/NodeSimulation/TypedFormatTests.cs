namespace HotStuff.NodeSimulation.Tests;

[Trait("Run", "long")]
public sealed class TypedFormatTests
{
    private static readonly string[] OfFormat5 = ["timers left to a later block", "changes in parts"];

    [Fact]
    public void Bursts_of_timers_and_changes_in_parts_survive_crashes() => Busy(Scenario.Of("crash")).HoldsWith(OfFormat5);

    [Theory]
    [InlineData(4)]
    [InlineData(Latest.Format - 1)]
    public void A_chain_moves_to_the_latest_format_with_timers_and_retries_in_flight(int earlier) => Busy(Scenario.Of(NodeFaults.LifeCycle, "loss"))
        .With(plan => plan with { Limits = plan.Limits with { TypedFormat = earlier }, Events = [LifeEvent.Limits] })
        .HoldsWith(OfFormat5);

    private static NodeSpec Busy(NodeSpec spec) =>
        spec.With(plan => plan with { Clients = 3, Think = TimeSpan.FromMilliseconds(200), Healed = TimeSpan.FromSeconds(5) });
}
