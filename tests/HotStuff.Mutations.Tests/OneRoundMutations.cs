using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>The one-round protocol: what a block must extend after a timeout.</summary>
[Trait("Run", "long")]
public sealed class OneRoundMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Certificate = "src/HotStuff.Consensus/Values/StatusCertificate.cs";
    private const string Statuses = "src/HotStuff.Consensus/Rules/OneRoundViewChange.cs";

    private static readonly string[] Hunts = ["two blocks of a leader", "stale leader fast", "a block in another view", "twins fast", "worlds fast"];

    internal static readonly Mutant[] Mutants =
    [
        new(
            "the status of a leader that proposed two blocks counts",
            Certificate,
            "? leaders.LeaderAfterTimeout(highest) : (ReplicaId?)null;",
            "? (ReplicaId?)null : null;",
            Hunts,
            ["CommitsLinear"]),
        new(
            "a block that some statuses name is enough, not the one that most name",
            Certificate,
            "choices.Where(choice => choice.Count() == max)",
            "choices.Where(choice => choice.Count() <= max)",
            Hunts,
            ["CommitsLinear", "EventualCommit"]),
        new(
            "f+1 statuses are enough",
            Certificate,
            "status.Signer != equivocator) < committee.Quorum",
            "status.Signer != equivocator) < committee.OneHonest",
            ["worlds of partitions fast"],
            ["CommitsLinear"]) { FirstSeed = 848 },
        new(
            "a block need not extend what its statuses choose",
            Statuses,
            """
            && statuses.View == block.View
                        && statuses.Allows(block.Justify.Statement, committee, leaders));
            """,
            "&& statuses.View == block.View);",
            Hunts,
            ["CommitsLinear"]),
        new(
            "votes for one block in two views are counted together",
            [
                new(Certificate, "1 + blocks.IndexOf(last)", "1 + blocks.FindIndex(block => block.Block == last.Block)"),
                new(Statuses, "return block.View == voted.View\n            && (", "return ("),
            ],
            Hunts,
            ["EventualCommit"]),
        new(
            "nobody forwards the proposals that statuses name",
            Statuses,
            "outbox.Add(new Effect.Send(to, new ForwardedProposal(self, proposal)));",
            "_ = proposal;",
            Hunts,
            ["EventualCommit"]),
        new(
            "a time that another honest replica voted for is rejected",
            "src/HotStuff.Consensus/Pacemaking/BlockClock.cs",
            "(tolerances * options.ClockTolerance)) || block.Time <= _latestVoted",
            "options.ClockTolerance)",
            ["worlds of wrong clocks"],
            ["EventualCommit"]) { FirstSeed = 12544 },
        new(
            "each replica decides on its own when a failed leader gets the full timeout, however many have failed",
            "src/HotStuff.Consensus/Pacemaking/FailedLeaders.cs",
            "round % (_failures.GetValueOrDefault(leader) < Many ? Part : Many) == 0 ? timeout : TimeoutOf(leader, timeout)",
            "_failures.GetValueOrDefault(leader) is 0 or Part or Many or Part * Many ? timeout : timeout / Part",
            ["worlds of slow networks"],
            ["EventualCommit"]) { FirstSeed = 815 },
        new(
            "a status that was verified in the last epoch counts in the next one",
            "src/HotStuff.Consensus/ReplicaEvent.cs",
            "=> Status.Value.Epoch;",
            "=> null;",
            ["worlds of full mailboxes"],
            ["OneEpochAtATime"]) { FirstSeed = 896 },
        new(
            "statuses commit the block that they choose",
            "src/HotStuff.Consensus/Rules/FastRules.cs",
            "seen.Statement.Phase == Phase.Generic ? tree.Find(seen.Block) : null",
            "tree.Find(seen.Block)",
            Hunts,
            ["CommitsLinear", "NoCommitWithoutChain"]),
    ];

    public static TheoryData<string> Names => NamesOf(Mutants);

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_mutant_is_found(string mutant) => Find(mutant);
}
