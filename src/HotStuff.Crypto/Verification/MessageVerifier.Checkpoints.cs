using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <content>Checkpoints and evidence, which do not advance consensus.</content>
internal sealed partial class MessageVerifier
{
    /// <summary>Verifies a checkpoint share.</summary>
    public Verification<CheckpointShare> Verify(Unverified<CheckpointShare> share) => new(share.Value, Check(share.Value));

    /// <summary>Verifies a checkpoint certificate.</summary>
    public Verification<CheckpointCertificate> Verify(Unverified<CheckpointCertificate> certificate) =>
        new(certificate.Value, Check(certificate.Value));

    /// <summary>Combines checkpoint shares from at least a quorum of distinct signers.</summary>
    public Combination<CheckpointCertificate> Combine(CheckpointStatement statement, IReadOnlyList<SignatureShare> shares) =>
        Combine(_committee.Scope.Checkpoint(statement), shares, signature => new CheckpointCertificate(statement, signature));

    /// <summary>Verifies a block against a checkpoint certificate; null on a mismatch.</summary>
    public static Verified<Block>? VerifyRoot(Verified<CheckpointCertificate> certificate, Block block)
    {
        var statement = certificate.Value.Statement;
        return block.Id == statement.Block && block.Height == statement.Height && block.Epoch == statement.Epoch
            ? new Verified<Block>(block)
            : null;
    }

    /// <summary>
    /// Verifies fetched blocks from height <paramref name="first"/> against the last block's certificate (<see cref="VerifyChain"/>).
    /// Returns them oldest first; null if invalid.
    /// </summary>
    public ImmutableArray<Verified<Block>>? VerifyRange(
        Height first, IReadOnlyList<Block> oldestFirst, Unverified<QuorumCertificate> certificate) =>
        oldestFirst.Count > 0 && oldestFirst[0].Height == first
        && VerifyChain(certificate.Value.Block, [.. oldestFirst.Reverse()]) is { } chain
        && oldestFirst[^1].View == certificate.Value.View
        && Verify(certificate).Value is not null
            ? chain
            : null;

    /// <summary>Whether the evidence is verifiable by third parties. Local observations (<see cref="DoubleProcess"/>) never are.</summary>
    public bool Proves(Evidence evidence) => evidence switch
    {
        DoubleVote doubled => Proves(doubled),
        DoubleProposal doubled => Proves(doubled),
        _ => false,
    };

    private bool Proves(DoubleVote votes)
    {
        var (first, second) = (votes.First, votes.Second);
        return first.Statement != second.Statement
            && first.Statement.Epoch == second.Statement.Epoch
            && first.Statement.Step == second.Statement.Step
            && first.From == second.From
            && Signed(first) && Signed(second);
    }

    private bool Proves(DoubleProposal proposals)
    {
        var (first, second) = (proposals.First, proposals.Second);
        return first.Block != second.Block
            && first.Epoch == second.Epoch
            && first.View == second.View
            && _committee.Contains(proposals.Proposer)
            && Signed(proposals.Proposer, first, proposals.FirstSignature) && Signed(proposals.Proposer, second, proposals.SecondSignature);
    }

    private Refusal? Check(CheckpointShare share) =>
        CheckNumbers(share.Statement.Epoch, share.Statement.Height)
        ?? (!_committee.Contains(share.Share.Signer) ? Refusal.UnknownReplica
            : _scheme.ProvesShare(_committee.Scope.Checkpoint(share.Statement), share.Share) ? null
            : Refusal.BadSignature);

    private Refusal? Check(CheckpointCertificate certificate) =>
        CheckNumbers(certificate.Statement.Epoch, certificate.Statement.Height)
        ?? (IsCertified(_committee.Scope.Checkpoint(certificate.Statement), certificate.Signature)
            ? null
            : Refusal.BadCertificate);

    private Refusal? CheckNumbers(Epoch epoch, Height height) =>
        epoch != _committee.Epoch ? Refusal.WrongEpoch
        : !IsNumber(height.Number) ? Refusal.Malformed
        : null;
}
