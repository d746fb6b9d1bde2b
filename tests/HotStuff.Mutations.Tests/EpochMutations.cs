using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>The end of an epoch and the beginning of the next.</summary>
[Trait("Run", "long")]
public sealed class EpochMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string EpochEnding = "src/HotStuff.Consensus/Epochs/EpochEnding.cs";
    private const string Succession = "src/HotStuff.Consensus/Epochs/Succession.cs";
    private const string Verifier = "src/HotStuff.Crypto/Verification/MessageVerifier.Epochs.cs";

    private static readonly string[] Standstill = ["EventualCommit", "ViewSync", "SameState"];

    internal static readonly Mutant[] Mutants =
    [
        new(
            "blocks above the closing block are committed",
            "src/HotStuff.Consensus/Tree/Committer.cs",
            "if (tree.IsClosed(newest))",
            "if (newest.View == View.Genesis)",
            ["worlds of epochs"],
            ["NothingAboveClosingBlock", "NeverThrows"]),
        new(
            "leaders order commands above the closing block",
            "src/HotStuff.Consensus/Commands/CommandPool.cs",
            "if (tree.IsClosed(parent)) return [];",
            "",
            ["worlds chained"],
            Standstill),
        new(
            "the old epoch continues after its end",
            "src/HotStuff.Consensus/Replica.cs",
            "if (_ending.TryEnd()) return _outbox.Drain();",
            "_ending.TryEnd();",
            ["worlds chained"],
            ["OneEpochAtATime", "NeverThrows"]) { FirstSeed = 61 },
        new(
            "the signature on an epoch's end is not resent",
            EpochEnding,
            "outbox.StartTimer(TimerKind.End, Retries.Next(setup.Committee.Size - 1));",
            "",
            ["lost ends"],
            Standstill),
        new(
            "a certified end of the epoch does not commit the closing block",
            EpochEnding,
            "return tree.Find(end.Closing);",
            "return null;",
            ["worlds chained"],
            [.. Standstill, "CatchUp"]),
        new(
            "a replica that missed the end of an epoch is not told",
            Succession,
            "return new EpochEnd(self, end);\n        }\n\n        if",
            "return null;\n        }\n\n        if",
            ["worlds chained"],
            Standstill),
        new(
            "nobody asks for later epochs",
            Succession,
            "return new Inquiry(self, 0) { InEpoch = committee.Epoch };",
            "return null;",
            ["worlds chained"],
            Standstill),
        new(
            "the certificate of an epoch's end is not verified",
            Verifier,
            "(IsCertified(_committee.Scope.End(certificate.Statement), certificate.Signature) ? null : Refusal.BadCertificate)",
            "null",
            ["forgeries model"],
            ["Authentic"]),
        new(
            "signatures on an epoch's end are not verified",
            Verifier,
            "_scheme.VerifyShare(_committee.Scope.End(share.Statement), share.Share) ? null",
            "!share.Share.Signature.Bytes.IsEmpty ? null",
            ["forgeries model"],
            ["Authentic"]),
        new(
            "a change needs no approval",
            Verifier,
            "_changes?.IsApproved(change) == true",
            "_changes is not null",
            ["forgeries model"],
            ["Authentic"]),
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
