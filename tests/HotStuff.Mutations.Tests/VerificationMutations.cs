using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>The verification of all external input.</summary>
[Trait("Run", "long")]
public sealed class VerificationMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string Verifier = "src/HotStuff.Crypto/Verification/MessageVerifier.cs";

    internal static readonly Mutant[] Mutants =
    [
        new(
            "quorum certificates are not verified",
            Verifier,
            "return IsCertified(_committee.Scope.Vote(statement), certificate.Signature) ? null : Refusal.BadCertificate;",
            "return null;",
            ["turmoil chained forge"],
            ["Authentic"]),
        new(
            "any certificate of view 0 is accepted",
            Verifier,
            "if (certificate == _opening)",
            "if (certificate.View == View.Genesis)",
            ["forgeries model"],
            ["Authentic", "AtMostOneQcPerView"]),
        new(
            "timeout certificates are not verified",
            Verifier,
            "return IsCertified(_committee.Scope.Complaint(statement), certificate.Signature) ? null : Refusal.BadCertificate;",
            "return null;",
            ["turmoil chained forge"],
            ["Authentic"]),
        new(
            "votes are not verified",
            Verifier,
            "return _scheme.VerifyShare(_committee.Scope.Vote(vote.Statement), vote.Share) ? null : Refusal.BadSignature;",
            "return null;",
            ["turmoil chained forge"],
            ["Authentic"]),
        new(
            "complaints are not verified",
            Verifier,
            """
            if (!_scheme.VerifyShare(_committee.Scope.Complaint(statement), complaint.Share))
                        return Refusal.BadSignature;

            """,
            "",
            ["turmoil chained forge"],
            ["Authentic"]),
        new(
            "proposals are not verified",
            Verifier,
            """
            if (!_identities.Verify(block.Proposer, statement, proposal.Signature))
                        return Refusal.BadSignature;

            """,
            """
            _ = statement;

            """,
            ["turmoil chained forge"],
            ["Authentic"]),
        new(
            "the justify of a proposal is not checked",
            Verifier,
            "return CheckJustify(block) ?? CheckOptional(proposal.EntryCertificate) ??",
            "return CheckOptional(proposal.EntryCertificate) ??",
            ["turmoil chained forge"],
            ["Authentic", "NeverThrows"]),
        new(
            "the entry certificate of a proposal is not checked",
            Verifier,
            "return CheckJustify(block) ?? CheckOptional(proposal.EntryCertificate) ??",
            "return CheckJustify(block) ??",
            ["forgeries model"],
            ["Authentic"]),
        new(
            "the certificates in a complaint are not checked",
            Verifier,
            """
                        ?? Check(complaint.HighQc)
                        ?? CheckOptional(complaint.EntryCertificate);
            """,
            "            ?? null;",
            ["turmoil chained forge"],
            ["Authentic"]),
        new(
            "last votes in complaints are not verified, and may be any replica's",
            [
                new(Verifier, "(complaint.LastVote is { } vote ? Check(vote) : null)", "((Refusal?)null)"),
                new(Verifier, """
            if (complaint.LastVote is { } last && last.Share.Signer != complaint.Share.Signer)
                        return Refusal.Malformed;

            """, ""),
            ],
            ["forgeries model"],
            ["Authentic"]),
        new(
            "a fetched block need not be the one asked for",
            Verifier,
            "if (newestFirst.Count == 0 || newestFirst[0].Id != head)",
            "if (newestFirst.Count == 0)",
            ["wrong block fetched"],
            ["Authentic"]),
        new(
            "the block fetched below another need not be its parent",
            Verifier,
            "if (child.Parent != parent.Id || child.Height",
            "if (child.Height",
            ["wrong block fetched"],
            ["Authentic"]),
    ];

    public static TheoryData<string> Names => NamesOf(Mutants);

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_mutant_is_found(string mutant) => Find(mutant);
}
