using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>Proposals: who may make them, what they must contain, and which of them are kept.</summary>
[Trait("Run", "long")]
public sealed class LeaderMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Proposals = "src/HotStuff.Consensus/Replica.Proposals.cs";
    private const string Reservations = "src/HotStuff.Consensus/Safety/SafetyRules.Proposals.cs";
    private const string Commands = "src/HotStuff.Consensus/Replica.Commands.cs";
    private const string Replica = "src/HotStuff.Consensus/Replica.cs";

    internal static readonly Mutant[] Mutants =
    [
        new(
            "proposals from any replica are accepted",
            Proposals,
            "if (!isRegular && !(mayReplace && _leaders.LeaderAfterTimeout(block.View) == block.Proposer))",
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
            Proposals,
            """
            if (Leader != _self || HasVotedForRival(view))
                        return;

            """,
            "",
            ["one dead of four"],
            ["EventualCommit"]),
        new(
            "idle leaders keep proposing",
            Proposals,
            "if (segments.IsEmpty && !_recovery.IsUpToFloor(parent.Justify) && StayIdleOrAnnounce(justify, parent))",
            "if (false)",
            ["unfit command"],
            ["Rest"]),
        new(
            "commands that fit in no block are queued",
            Commands,
            "!FitsBlock(segment) || ",
            "",
            ["unfit command"],
            ["BoundedState"]),
        new(
            "the next leader is read from a block that nobody checked",
            Replica,
            "&& _tree.Find(seen.Id) is not null ?",
            "?",
            ["everybody excluded"],
            ["NeverThrows"]),
        new(
            "a proposal needs no certificate of the previous view",
            Proposals,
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
            "suspensions are not verified",
            Proposals,
            "if (!block.Suspensions.SequenceEqual(_leaders.SuspensionsAfter(parent, block.View, block.Proposer, _rules.EndsView(block.Justify))))",
            "if (false)",
            ["everybody excluded"],
            ["NeverThrows"]),
        new(
            "abandoned blocks are never pruned",
            Proposals,
            "if (_tree.Count > _options.UncommittedBlocks)",
            "if (_tree.Count < 0)",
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
