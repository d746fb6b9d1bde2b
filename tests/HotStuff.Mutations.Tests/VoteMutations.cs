using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>Votes and complaints, and the record that must be written before they are sent.</summary>
[Trait("Run", "long")]
public sealed class VoteMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Safety = "src/HotStuff.Consensus/Safety/SafetyRules.cs";
    private const string Decisions = "src/HotStuff.Consensus/Safety/Decisions.g.cs";
    private const string Algorithm = "src/HotStuff.Consensus/Algorithm.cs";

    internal static readonly Mutant[] Mutants =
    [
        new(
            "a second vote in a view",
            Decisions,
            "return ((view) > (thanView)) || (((view) == (thanView)) && ((phase) > (thanPhase)));",
            "return view >= thanView;",
            ["second vote chained"],
            ["VotesMonotone", "AtMostOneQcPerView"]),
        new(
            "a vote overtakes the fsync of its record",
            "src/HotStuff.Consensus/GroupCommit.cs",
            "effect is Effect.CombineVotes or",
            "effect is Effect.Send { Message: Vote } or Effect.CombineVotes or",
            ["worlds chained"],
            ["RecordBeforeVote"]),
        new(
            "basic: a second vote in a phase",
            Decisions,
            "((phase) > (thanPhase))",
            "((phase) >= (thanPhase))",
            ["second vote basic"],
            ["VotesMonotone", "AtMostOneQcPerView"]),
        new(
            "a vote in a view that is over",
            [
                new(Safety, "!IsLater(statement, last) ? Refusal", "statement.View == last.View ? Refusal"),
                new(Algorithm, "if (block.View < pacemaker.View)", "if (false)"),
            ],
            ["worlds chained"],
            ["EventualCommit"]) { FirstSeed = 15 },
        new(
            "a vote after the complaint",
            Safety,
            "Decisions.HasComplained(statement.View.Number, Record.HighestComplaint.Number)",
            "false",
            ["worlds chained"],
            ["VotesMonotone"]),
        new(
            "a vote for a block from the future",
            "src/HotStuff.Consensus/Pacemaking/BlockClock.cs",
            "block.Time > Now + (tolerances * options.ClockTolerance)",
            "false",
            ["worlds chained"],
            ["TimeGoesOn"]) { FirstSeed = 2 },
        new(
            "block time goes backwards",
            "src/HotStuff.Consensus/Tree/BlockTree.cs",
            "&& !(block.Time < parent.Time)",
            "",
            ["worlds of wrong clocks chained"],
            ["TimeGoesOn"]),
        new(
            "a vote is sent before its record is written",
            Algorithm,
            "outbox.Persist(block); } votes.Send(vote, block);",
            "votes.Send(vote, block); outbox.Persist(block); }",
            ["worlds chained"],
            ["RecordBeforeVote"]),
        new(
            "a vote whose record is not written",
            Algorithm,
            "outbox.Persist(block); } votes.Send(vote, block);",
            "} votes.Send(vote, block);",
            ["worlds chained"],
            ["RecordBeforeVote"]),
        new(
            "basic: a later vote is sent before its record is written",
            Algorithm,
            "outbox.Persist(written ? null : block); votes.Send(vote, block);",
            "votes.Send(vote, block); outbox.Persist(written ? null : block);",
            ["worlds basic"],
            ["RecordBeforeVote"]),
        new(
            "a complaint whose record is not written",
            "src/HotStuff.Consensus/Pacemaking/ViewChange.cs",
            "if (safety.Record != before) outbox.Persist();",
            "_ = before;",
            ["worlds chained"],
            ["RecordBeforeVote"]),
        new(
            "a proposal is sent before its record is written",
            Algorithm,
            "proposer.HasReservedViewOf(block);",
            "true;",
            ["worlds chained"],
            ["RecordBeforeVote"]),
        new(
            "the last vote is not persisted",
            "src/HotStuff.Consensus/Outbox.cs",
            "new Effect.Persist(safety.Record, block)",
            "new Effect.Persist(safety.Record with { LastVote = null }, block)",
            ["worlds chained"],
            ["RecordBeforeVote"]),
        new(
            "the highest certificate is not persisted",
            "src/HotStuff.Consensus/Outbox.cs",
            "new Effect.Persist(safety.Record, block)",
            "new Effect.Persist(safety.Record with { HighQc = Consensus.Block.GenesisCertificate(committee.Chain) }, block)",
            ["worlds chained"],
            ["EventualCommit", "ViewSync", "SameState", "VotesMonotone", "LockMonotone", "RecordBeforeVote"]) { FirstSeed = 41 },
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
