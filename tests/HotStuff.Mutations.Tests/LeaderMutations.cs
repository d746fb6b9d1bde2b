using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>Proposals: who may make them, what they must contain, and which of them are kept.</summary>
[Trait("Run", "long")]
public sealed class LeaderMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string BlockAdmission = "src/HotStuff.Consensus/Voting/BlockAdmission.cs";
    private const string Reservations = "src/HotStuff.Consensus/Safety/SafetyRules.Proposals.cs";

    internal static readonly Mutant[] Mutants =
    [
        new(
            "proposals from any replica are accepted",
            BlockAdmission,
            "if (!isRegular && !(mayReplace && setup.Leaders.LeaderAfterTimeout(block.View) == block.Proposer))",
            "if (false)",
            ["usurper"],
            ["LedByLeader"]),
        new(
            "a reserved view outlives a crash",
            Reservations,
            "last == _reserved ? last.Previous : last;",
            "Record.LastProposal.Value.Block == SafetyRecord.AnyBlock ? last.Previous : last;",
            ["turmoil hotstuff2 mixed", "turmoil chained mixed", "turmoil basic mixed"],
            ["ProposalsMonotone"]) { FirstSeed = 66 },
        new(
            "every replica proposes",
            "src/HotStuff.Consensus/Algorithm.cs",
            "|| !proposer.Leads",
            "",
            ["one dead of four"],
            ["EventualCommit"]),
        new(
            "idle leaders keep proposing",
            "src/HotStuff.Consensus/Proposing/Proposer.cs",
            "if (batches.IsEmpty && !recovery.IsUpToFloor(parent.Justify) && wait.StayIdleOrAnnounce(justify, parent))",
            "if (false)",
            ["unfit command"],
            ["Rest"]),
        new(
            "commands that fit in no block are queued",
            "src/HotStuff.Consensus/Commands/CommandPool.cs",
            "!FitsBlock(batch) ||",
            "",
            ["unfit command"],
            ["BoundedState"]),
        new(
            "the next leader is read from a block that nobody checked",
            "src/HotStuff.Consensus/Pacemaking/Leadership.cs",
            "CurrentBlock is { } block ?",
            "_lastSeen is { } block && block.View == pacemaker.View ?",
            ["everybody excluded"],
            ["NeverThrows"]),
        new(
            "a proposal needs no certificate of the previous view",
            BlockAdmission,
            "if (!byCertificate && !byTimeout)",
            "if (false)",
            ["far ahead"],
            ["EventualCommit"]),
        new(
            "a leader proposes twice after a restart",
            Reservations,
            "if (!Decisions.MayPropose(block.View.Number, LastProposed.Number, isLast: statement == Record.LastProposal, Record.Floor.Number))",
            "if (Decisions.IsForgotten(block.View.Number, Record.Floor.Number))",
            ["turmoil chained mixed"],
            ["ProposalsMonotone"]),
        new(
            "exclusions are not verified",
            BlockAdmission,
            "if (!isCertified && !HasRightExclusions(block, parent))",
            "if (false)",
            ["everybody excluded"],
            ["NeverThrows"]),
        new(
            "abandoned blocks are never pruned",
            BlockAdmission,
            "if (tree.Count > setup.Options.UncommittedBlocks)",
            "if (tree.Count < 0)",
            ["many lost blocks"],
            ["BoundedState"]),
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
