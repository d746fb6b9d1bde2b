namespace HotStuff.Mutations.Tests;

/// <summary>
/// No hunt finds a violation in the unmodified sources, compiled and run like the mutants. <see cref="RedundantRuleTests"/> runs the
/// remaining hunts, which find nothing even with a rule removed. The long searches would take minutes: <c>hotstuff simulate</c> serves as
/// their control.
/// </summary>
[Trait("Run", "long")]
public sealed class ControlTests
{
    public static TheoryData<string> Hunts =>
        [.. Hunter.Hunts.Keys.Except(RedundantRuleTests.Rules.SelectMany(rule => rule.Hunts)).Except(Worlds.Searches.Keys)];

    [Theory]
    [MemberData(nameof(Hunts))]
    public void Unmutated_sources_violate_no_invariant(string hunt) => Assert.Null(AllMutants.RunWithout(hunt));
}
