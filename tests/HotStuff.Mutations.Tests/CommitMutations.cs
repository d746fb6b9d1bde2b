using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>The rules for committing and executing blocks.</summary>
[Trait("Run", "long")]
public sealed class CommitMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Chained = "src/HotStuff.Consensus/Rules/ChainedRules.cs";
    private const string HotStuff2 = "src/HotStuff.Consensus/Rules/HotStuff2Rules.cs";
    private const string Basic = "src/HotStuff.Consensus/Rules/BasicRules.cs";
    private const string Decisions = "src/HotStuff.Consensus/Safety/Decisions.g.cs";
    private const string Tree = "src/HotStuff.Consensus/Tree/BlockTree.cs";
    private const string Clients = "src/HotStuff.StateMachine/Execution/ClientTable.cs";

    internal static readonly Mutant[] Mutants =
    [
        new(
            "chained: the first two views need not be consecutive",
            Decisions,
            "(Decisions.IsNext(second, first)) && (Decisions.IsNext(third, second))",
            "Decisions.IsNext(third, second)",
            ["worlds chained"],
            ["NoCommitWithoutChain", "CommitsLinear"]),
        new(
            "chained: the last two views need not be consecutive",
            Decisions,
            "(Decisions.IsNext(second, first)) && (Decisions.IsNext(third, second))",
            "Decisions.IsNext(second, first)",
            ["worlds chained"],
            ["NoCommitWithoutChain", "CommitsLinear"]),
        new(
            "hotstuff2: the views need not be consecutive",
            Decisions,
            "return Decisions.IsNext(second, first);",
            "return true;",
            ["worlds hotstuff2"],
            ["NoCommitWithoutChain", "CommitsLinear"]),
        new(
            "chained: two blocks are enough",
            Chained,
            """
            ? first

            """,
            """
            ? second

            """,
            ["worlds chained"],
            ["NoCommitWithoutChain", "CommitsLinear"]),
        new(
            "hotstuff2: one block is enough",
            HotStuff2,
            "? first",
            "? second",
            ["worlds hotstuff2"],
            ["NoCommitWithoutChain", "CommitsLinear"]),
        new(
            "basic: a pre-commit certificate decides",
            Basic,
            "Decisions.Decides((byte)seen.Statement.Phase) ?",
            "seen.Statement.Phase >= Phase.PreCommit ?",
            ["worlds basic"],
            ["NoCommitWithoutChain", "CommitsLinear"]),
        new(
            "blocks commit newest first",
            Tree,
            "        return path;",
            "        return [.. path.Reverse()];",
            ["worlds of honest replicas"],
            ["CommitOldestFirst"]),
        new(
            "ancestors do not commit",
            Tree,
            "        return path;",
            "        return [path[^1]];",
            ["worlds of honest replicas"],
            ["CommitOldestFirst"]),
        new(
            "a block need not be one higher than its parent",
            Tree,
            """
            block.Height == parent.Height.Next
                    && block.View
            """,
            "block.View",
            ["wrong height"],
            ["CommitOldestFirst"]),
        new(
            "a command runs again when it arrives in another batch",
            Clients,
            " && !window.Contains(sequence))",
            ")",
            ["repeated command"],
            ["ExecutedOnce"]),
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
