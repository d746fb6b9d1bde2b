using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>Locks, which keep a quorum from voting for a block that conflicts with a committed one.</summary>
[Trait("Run", "long")]
public sealed class LockMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Chained = "src/HotStuff.Consensus/Rules/ChainedRules.cs";
    private const string HotStuff2 = "src/HotStuff.Consensus/Rules/HotStuff2Rules.cs";
    private const string Basic = "src/HotStuff.Consensus/Rules/BasicRules.cs";
    private const string Safety = "src/HotStuff.Consensus/Safety/SafetyRules.cs";
    private const string Replica = "src/HotStuff.Consensus/Replica.cs";

    internal static readonly Mutant[] Mutants =
    [
        new(
            "chained: votes ignore the lock",
            Chained,
            "Decisions.SafeNode(block.Justify.View.Number, @lock.View.Number, extendsLock: tree.Extends(block.Parent, @lock.Block));",
            "true;",
            ["twins chained", "stale leader chained"],
            ["CommitsLinear"]),
        new(
            "hotstuff2: votes ignore the lock",
            HotStuff2,
            "Decisions.NotBelowLock(block.Justify.View.Number, @lock.View.Number);",
            "true;",
            ["twins hotstuff2", "stale leader hotstuff2"],
            ["CommitsLinear", "EventualCommit"]),
        new(
            "basic: votes ignore the lock",
            Basic,
            "Decisions.SafeNode(block.Justify.View.Number, @lock.View.Number, extendsLock: tree.Extends(block.Parent, @lock.Block));",
            "true;",
            ["stale leader basic"],
            ["CommitsLinear"]) { IsWithoutRelay = true },
        new(
            "chained: a lock is never released",
            Chained,
            "Decisions.SafeNode(block.Justify.View.Number, @lock.View.Number, extendsLock: tree.Extends(block.Parent, @lock.Block))",
            "tree.Extends(block.Parent, @lock.Block)",
            ["stranded lock chained"],
            ["EventualCommit"]),
        new(
            "basic: a lock is never released",
            Basic,
            "Decisions.SafeNode(block.Justify.View.Number, @lock.View.Number, extendsLock: tree.Extends(block.Parent, @lock.Block))",
            "tree.Extends(block.Parent, @lock.Block)",
            ["stranded lock basic"],
            ["EventualCommit"]),
        new(
            "hotstuff2: a child of the locked block is rejected",
            HotStuff2,
            "Decisions.NotBelowLock(block.Justify.View.Number, @lock.View.Number)",
            "block.Justify.View > @lock.View",
            ["worlds hotstuff2"],
            ["EventualCommit", "ViewSync"]),
        new(
            "chained: extending the locked block is not enough",
            Chained,
            "extendsLock: tree.Extends(block.Parent, @lock.Block)",
            "extendsLock: false",
            ["one dead of four"],
            ["EventualCommit"]),
        new(
            "basic: extending the locked block is not enough",
            Basic,
            "extendsLock: tree.Extends(block.Parent, @lock.Block)",
            "extendsLock: false",
            ["second vote basic"],
            ["EventualCommit"]),
        new(
            "the lock does not move",
            Safety,
            "Record = Record with { Lock = moved };",
            "return;",
            ["stale leader chained"],
            ["CommitsLinear"]),
        new(
            "hotstuff2: the lock is a block too low",
            HotStuff2,
            "Decisions.MovesLock(seen.View.Number, @lock.View.Number) ? seen : @lock;",
            "tree.Find(seen.Block) is { } certified && certified.Justify.View > @lock.View ? certified.Justify : @lock;",
            ["stale leader hotstuff2"],
            ["CommitsLinear"]) { IsWithoutRelay = true },
        new(
            "basic: the pre-commit certificate does not lock",
            Basic,
            "Decisions.Locks((byte)seen.Statement.Phase)",
            "seen.Statement.Phase >= Phase.Commit",
            ["stale leader basic"],
            ["CommitsLinear"]) { IsWithoutRelay = true },
        new(
            "basic: a commit vote for a block with only a prepare certificate",
            Safety,
            """
            return null;
                    var statement = certified.Statement with { Phase = phase };
            """,
            """
            return null;
                    var statement = certified.Statement with { Phase = rules.Phases[^1] };
            """,
            ["stale leader basic"],
            ["CommitsLinear"]) { IsWithoutRelay = true },
        new(
            "basic: a commit vote directly on the proposal",
            Safety,
            """
            var statement = new VoteStatement(block.Epoch, block.View, block.Id, rules.Phases[0]);
                    if (Record.LastVote
            """,
            """
            var statement = new VoteStatement(block.Epoch, block.View, block.Id, rules.Phases[^1]);
                    if (Record.LastVote
            """,
            ["stale leader basic"],
            ["CommitsLinear"]) { IsWithoutRelay = true },
        new(
            "the lock moves backwards",
            [
                new(Safety, "if (Decisions.MovesLock(moved.View.Number, Lock.View.Number))", "if (moved.View != Lock.View)"),
                new(Chained, "Decisions.MovesLock(candidate.View.Number, @lock.View.Number) ? candidate", "candidate.View != @lock.View ? candidate"),
            ],
            ["worlds chained"],
            ["LockMonotone"]),
        new(
            "the lock is not persisted",
            "src/HotStuff.Consensus/Outbox.cs",
            "new Effect.Persist(safety.Record, block)",
            "new Effect.Persist(safety.Record with { Lock = Consensus.Block.GenesisCertificate(committee.Chain) }, block)",
            ["turmoil chained mixed", "turmoil basic mixed", "turmoil hotstuff2 mixed"],
            ["LockMonotone"]),
        new(
            "the record is not read when the replica starts",
            Replica,
            "new SafetyRules(committee, rules, signer, recovered.Record)",
            "new SafetyRules(committee, rules, signer, RecoveredState.Fresh(committee.Chain).Record)",
            ["worlds chained"],
            ["LockMonotone", "VotesMonotone", "ProposalsMonotone"]),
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
