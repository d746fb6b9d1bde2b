namespace HotStuff.Mutations.Tests;

/// <summary>
/// Of the sources as they are, compiled and run as the mutants are, no hunt finds anything broken. <see cref="RedundantRuleTests"/> runs the
/// others, and with a rule less they find nothing either. The long searches would take minutes: <c>hotstuff simulate</c>
/// is their control.
/// </summary>
[Trait("Run", "long")]
public sealed class ControlTests
{
    public static TheoryData<string> Hunts =>
        [.. Hunter.Hunts.Keys.Except(RedundantRuleTests.Rules.SelectMany(rule => rule.Hunts)).Except(Worlds.Searches.Keys)];

    [Theory]
    [MemberData(nameof(Hunts))]
    public void Nothing_is_found_in_the_sources_as_they_are(string hunt) => Assert.Null(AllMutants.RunWithout(hunt));
}
