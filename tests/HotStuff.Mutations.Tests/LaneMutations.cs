using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>Dissemination. Its rules protect time and links, since votes are for whole blocks.</summary>
[Trait("Run", "long")]
public sealed class LaneMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Assembler = "src/HotStuff.Consensus/Dissemination/ProposalAssembler.cs";
    private const string Router = "src/HotStuff.Consensus/Dissemination/BatchRouter.cs";
    private const string Marks = "src/HotStuff.Consensus/Dissemination/Watermarks.cs";
    private const string OfQuorum = ".ElementAt(committee.Quorum - 1)";

    internal static readonly Mutant[] Mutants =
    [
        new(
            "nobody asks for parts",
            Assembler,
            "context.Send(proposal.From, new PartsRequest(proposal.Id, wanted));",
            "_ = wanted;",
            ["a lane that leaves one out"],
            ["ShortViews"]),
        new(
            "a batch that no quorum has is never proposed",
            Router,
            "route == Route.Stalled && context.IsLarge(stalledBytes)",
            "route == Route.Stalled",
            ["lost marks"],
            ["EventualCommit"]),
        new("the lowest marks decide", Marks, OfQuorum, ".Last()", ["low marks"], ["LinksOnce"]),
        new("the highest marks decide", Marks, OfQuorum, ".First()", ["high marks"], ["LinksOnce"]),
        new(
            "tags of lanes are not compared",
            "src/HotStuff.Consensus/Dissemination/UnfinishedProposal.cs",
            "|| TagOf(Id, found!) != awaited.Use.Tag",
            "",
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
