using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>A replica's recovery at startup, and the limits on its signing when its safety record is stale.</summary>
[Trait("Run", "long")]
public sealed class RecoveryMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Safety = "src/HotStuff.Consensus/Safety/SafetyRules.cs";
    private const string Recovery = "src/HotStuff.Consensus/Safety/Recovery.cs";

    internal static readonly Mutant[] Mutants =
    [
        new(
            "a replica votes before its recovery has finished",
            "src/HotStuff.Consensus/Voting/Voter.cs",
            "recovery.IsRunning ? Refusal",
            "false ? Refusal",
            ["restored copy chained"],
            ["VotesMonotone"]),
        new(
            "signatures that others hold do not raise the floor",
            Safety,
            "Floor = new View(Decisions.FloorAbove(highest.Number))",
            "Floor = View.Genesis",
            ["restored copy chained"],
            ["VotesMonotone"]),
        new(
            "a vote below the floor",
            [
                new(Safety, "Decisions.IsForgotten(statement.View.Number, Record.Floor.Number)", "false"),
                new(Safety, "!Decisions.ReplacesLostLock(block.Justify.View.Number, Record.Floor.Number)", "false"),
            ],
            ["restored copy chained"],
            ["VotesMonotone"]),
        new(
            "votes are not remembered for others",
            Recovery,
            "_held[vote.From] = held with { Vote = vote };",
            "_held[vote.From] = held;",
            ["restored copy chained"],
            ["VotesMonotone"]),
        new(
            "the signatures in a recollection are not verified",
            "src/HotStuff.Crypto/Verification/MessageVerifier.Recollections.cs",
            ": signed ? null",
            ": true ? null",
            ["worlds chained"],
            ["EventualCommit", "ViewSync"]),
        new(
            "recovery ends with the first response",
            "src/HotStuff.Consensus/Safety/RecoveryRound.cs",
            ": committee.Size - 1;",
            ": 1;",
            ["restored copy chained"],
            ["VotesMonotone"]),
        new(
            "a quorum's responses end recovery early even after an unclean stop",
            Recovery,
            "_wasCleanStop ? ",
            "true ? ",
            ["late answer chained"],
            ["VotesMonotone"]),
        new(
            "recovery does not wait for all replicas after an unclean stop",
            "src/HotStuff.Consensus/Safety/RecoveryRound.cs",
            ": _hasExpired ?",
            ": true ?",
            ["late answer chained"],
            ["VotesMonotone"]),
        new(
            "a lost lock is never replaced",
            Recovery,
            "if (view > floor)",
            "if (false)",
            ["two new disks chained"],
            ["ViewSync"]),
        new(
            "a replica that recovers does not complain",
            "src/HotStuff.Consensus/Pacemaking/ViewChange.cs",
            "if (safety.SignComplaint(pacemaker.View) is not { } complaint)",
            "if (recovery.IsRunning || safety.SignComplaint(pacemaker.View) is not { } complaint)",
            ["view change beside a recovery chained"],
            ["ViewSync"]),
    ];

    public static TheoryData<string> Names => NamesOf(Mutants);

    public static TheoryData<string> UnsafeNames => UnsafeOf(Mutants);

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_mutant_is_found(string mutant) => Find(mutant);

    [Theory]
    [MemberData(nameof(UnsafeNames))]
    [Trait("Run", "long")]
    public void The_model_rejects_a_step_of_each_unsafe_mutant(string mutant) => Refuse(mutant);
}
