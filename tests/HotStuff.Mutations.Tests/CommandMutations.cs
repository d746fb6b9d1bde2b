using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>The checks on clients' commands.</summary>
[Trait("Run", "long")]
public sealed class CommandMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Verifier = "src/HotStuff.Crypto/Verification/MessageVerifier.Commands.cs";
    private const string Table = "src/HotStuff.StateMachine/Execution/ClientTable.cs";

    internal static readonly Mutant[] Mutants =
    [
        new(
            "clients' signatures are not verified",
            Verifier,
            """

                        || !_clients.Verify(proof.SessionKey.Span, statement, proof.Signature.Bytes.Span))
            """,
            ")",
            ["commands damaged"],
            ["OnlyWhatWasGiven"]),
        new(
            "any key signs for any client",
            Verifier,
            "!SessionMarks.Contains(client.MarkFor(_committee.Chain, proof.SessionKey.Span))",
            "false",
            ["commands of another key"],
            ["OnlyWhatWasGiven"]),
        new(
            "unsigned commands are accepted on a chain with signed commands",
            Verifier,
            "return _clients is null ? null : Refusal.UnsignedCommands;",
            "return null;",
            ["commands unsigned"],
            ["OnlyWhatWasGiven"]),
        new(
            "expired commands are ordered",
            Verifier,
            "if (block.Batches.Any(batch => batch.ValidUntil < block.Height))",
            "if (block.Height < Height.Genesis)",
            ["commands expired"],
            ["OnlyWhatWasGiven"]),
        new(
            "voters do not verify the commands in a block",
            Verifier,
            "EpochChange.In(block) is not null ? [] : block.Batches;",
            "EpochChange.In(block) is not null ? [] : Array.Empty<CommandBatch>();",
            ["commands damaged"],
            ["OnlyWhatWasGiven"]),
        new(
            "an evicted session can be opened again",
            Table,
            "HasExpired(batch) || ",
            "",
            ["command of a forgotten session"],
            ["ExecutedOnce"]),
    ];

    public static TheoryData<string> Names => NamesOf(Mutants);

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_mutant_is_found(string mutant) => Find(mutant);
}
