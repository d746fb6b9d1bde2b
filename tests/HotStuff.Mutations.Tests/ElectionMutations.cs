using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// The leader election of new chains, and the replica's part in it. Its other rules have tests of their own in ShuffledTests, TakeoverTests
/// and PacemakerTests.
/// </summary>
[Trait("Run", "long")]
public sealed class ElectionMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Shuffled = "src/HotStuff.Consensus/Pacemaking/Shuffled.cs";

    internal static readonly Mutant[] Mutants =
    [
        new(
            "a leader that is replaced is not excluded",
            Shuffled,
            "else if (view > next || proposer != LeaderAfter(parent))",
            "else if (view > next)",
            ["withheld certificates chained"],
            ["Service"]),
        new(
            "no replica takes over from a failed leader",
            "src/HotStuff.Consensus/Pacemaking/Leadership.cs",
            "setup.Leaders.AllowsTakeover && safety.HighTc?.View.Next == pacemaker.View;",
            "false;",
            ["withheld certificates chained"],
            ["Service"]),
        new(
            "replicas vote for a slow leader",
            "src/HotStuff.Consensus/Voting/Voter.cs",
            "if (abstention.Withholds(block))",
            "if (abstention.Withholds(block) && block.View == View.Genesis)",
            ["slow leader hotstuff2"],
            ["Service"]),
        new(
            "a withheld proposal is not relayed",
            "src/HotStuff.Consensus/Tree/ProposalRelay.cs",
            "&& served.Add(peer))",
            "&& served.Contains(peer))",
            ["late to one hotstuff2"],
            ["Service"]),
    ];

    public static TheoryData<string> Names => NamesOf(Mutants);

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_mutant_is_found(string mutant) => Find(mutant);
}
