using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>Dissemination. Its rules protect only latency and bandwidth, since replicas vote for complete blocks.</summary>
[Trait("Run", "long")]
public sealed class LaneMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Assembler = "src/HotStuff.Consensus/Dissemination/ProposalAssembler.cs";
    private const string Router = "src/HotStuff.Consensus/Dissemination/BatchRouter.cs";
    private const string Marks = "src/HotStuff.Consensus/Dissemination/Watermarks.cs";
    private const string OfQuorum = ".ElementAt(context.Committee.Quorum - 1)";
    private const string Disseminator = "src/HotStuff.Consensus/Dissemination/Disseminator.cs";

    // Both ways to stop the chain need these two faults, too.
    private static readonly Change[] RestartedWaitBlocksQueue =
    [
        new(Router, "entry.Lane, entry.Number, since", "entry.Lane, entry.Number, entry.Arrived"),
        new("src/HotStuff.Consensus/Commands/BlockSelection.cs", "next.SkippedClients > MaxSkippedClients", "next.SkippedClients > 0"),
    ];

    internal static readonly Mutant[] Mutants =
    [
        new(
            "each signature of a waiting batch is a new batch in the lane",
            [
                .. RestartedWaitBlocksQueue,
                new(Router, "long.MaxValue, since", "long.MaxValue, context.Now"),
                new("src/HotStuff.Consensus/Dissemination/LaneSender.cs", "if (lanes.Find(next.Batch).Any())", "if (next.Serial < 0)"),
                new("src/HotStuff.Consensus/Commands/CommandPool.cs", "!arrived.IsForwarded && !mempool.IsOwn(batch.Key)", "!arrived.IsForwarded"),
                new(
                    Disseminator,
                    "_lanes.Find(waiting.Batch).ToList()",
                    "_lanes.Find(waiting.Batch).Where(entry => entry.ValidUntil == waiting.Batch.ValidUntil).ToList()"),
            ],
            ["worlds of clients that sign again"],
            ["EventualCommit"]) { FirstSeed = 25 },
        new(
            "any lane delays a batch",
            [.. RestartedWaitBlocksQueue, new(Router, "waiting.Delivery != Delivery.Retry && entry.Lane.Position != origin", "origin < 0")],
            ["worlds of improvisers"],
            ["EventualCommit"]) { FirstSeed = 4851 },
        new(
            "missing parts of a compact block are not requested",
            Assembler,
            "context.Send(proposal.From, new PartsRequest(proposal.Id, wanted));",
            "_ = wanted;",
            ["a lane that leaves one out"],
            ["LinksOnce"]),
        new(
            "a batch that no quorum has is never proposed",
            Router,
            "route == Route.Stalled && context.IsLarge(stalledBytes)",
            "route == Route.Stalled",
            ["lost marks"],
            ["EventualCommit"]),
        new("the lowest watermarks decide", Marks, OfQuorum, ".Last()", ["low marks"], ["LinksOnce"]),
        new("the highest watermarks decide", Marks, OfQuorum, ".First()", ["high marks"], ["LinksOnce"]),
        new(
            "tags of lanes are not compared",
            "src/HotStuff.Consensus/Dissemination/UnfinishedProposal.cs",
            "|| TagOf(Id, found!) != awaited.Use.Tag",
            "",
            ["two contents under one number"],
            ["ShortViews"]),
        new(
            "a leader stays idle while batches are in flight",
            "src/HotStuff.Consensus/Proposing/LeaderWait.cs",
            "if (pool.AwaitsLanes)",
            "if (false)",
            ["lanes without faults"],
            ["ShortViews"]),
    ];

    public static TheoryData<string> Names => NamesOf(Mutants);

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_mutant_is_found(string mutant) => Find(mutant);
}
