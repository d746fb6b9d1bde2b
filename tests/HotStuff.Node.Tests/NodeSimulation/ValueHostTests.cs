namespace HotStuff.NodeSimulation.Tests;

[Trait("Run", "long")]
public sealed class ValueHostTests
{
    [Theory]
    [InlineData(nameof(ValueFault.Kills), "hosts killed while writing")]
    [InlineData(nameof(ValueFault.FullDisk), "full disks of hosts")]
    [InlineData(nameof(ValueFault.LostFiles), "lost directories")]
    [InlineData(nameof(ValueFault.Intruders), "requests of intruders")]
    [InlineData(nameof(ValueFault.Flood), "requests of a flood")]
    [InlineData("BrokenLink, SlowHolder, FalseBytes, SecondHost", "shares repeated")]
    public void Values_reach_only_their_readers_and_stay_until_they_are_erased(string faults, string reached) =>
        ValueScenario.Of(Enum.Parse<ValueFault>(faults)).HoldsWith(reached, "values delivered", "values deleted");

    [Theory]
    [InlineData(5)]
    [InlineData(Latest.Format)]
    public void A_restore_deletes_no_value(int format) => ValueScenario.Of(ValueFault.FullDisk, LifeEvent.Disaster)
        .With(plan => plan with { Limits = plan.Limits with { TypedFormat = format } }).HoldsWith("disasters", "values delivered");

    [Fact]
    public void A_replacement_takes_the_values_over() =>
        ValueScenario.Of(ValueFault.Kills, LifeEvent.Replacement).HoldsWith("admissions", "values delivered");
}
