using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>Dissemination. Its rules protect time and links, since votes are for whole blocks.</summary>
[Trait("Run", "long")]
public sealed class LaneMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Proposals = "src/HotStuff.Consensus/Dissemination/Disseminator.Proposals.cs";
    private const string OfQuorum = ".ElementAt(committee.Quorum - 1)";

    internal static readonly Mutant[] Mutants =
    [
        new("nobody asks for parts", Proposals, "if (!wanted.IsEmpty)", "if (false)", ["a lane that leaves one out"], ["ShortViews"]),
        new(
            "a batch that no quorum has is never proposed",
            Proposals,
            "if (entries.Exists(entry => IsMoving(entry, waiting.Batch)) || IsLarge(wholeBytes))",
            "if (wholeBytes >= 0)",
            ["lost marks"],
            ["EventualCommit"]),
        new("the lowest marks decide", Proposals, OfQuorum, ".Last()", ["low marks"], ["LinksOnce"]),
        new("the highest marks decide", Proposals, OfQuorum, ".First()", ["high marks"], ["LinksOnce"]),
        new(
            "tags of lanes are not compared",
            "src/HotStuff.Consensus/Dissemination/UnfinishedProposal.cs",
            "found.Contains(null) || TagOf(Id, found!) != use.Tag",
            "found.Contains(null)",
            ["two contents under one number"],
            ["ShortViews"]),
        new(
            "a leader rests while batches are on their way",
            "src/HotStuff.Consensus/Replica.Proposals.cs",
            "if (_awaitsLanes)",
            "if (false)",
            ["lanes without faults"],
            ["ShortViews"]),
    ];

    public static TheoryData<string> Names => NamesOf(Mutants);

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_mutant_is_found(string mutant) => Find(mutant);
}
