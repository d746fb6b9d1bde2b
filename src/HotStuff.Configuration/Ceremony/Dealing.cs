using System.Collections.Immutable;
using HotStuff.Bls12381;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>Creates and verifies deals.</summary>
internal static class Dealing
{
    private static ReadOnlySpan<byte> ProofTag => "HOTSTUFF_KEYGEN_POP_BLS12381G1_XMD:SHA-256_SSWU_RO_"u8;

    public static CeremonyBody.Commitment CommitTo(Roster roster, ReplicaId dealer, FeldmanCommitments polynomial)
    {
        var buffer = new byte[128 + (polynomial.Threshold * BlsPublicKey.Size)];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/keygen/commit/1"u8);
        writer.Digest(roster.SessionDigest);
        writer.Int32(dealer.Index);
        writer.Int32(polynomial.Threshold);
        foreach (var coefficient in polynomial.Coefficients)
            writer.Bytes(BlsKeyText.Bytes(coefficient));
        return new CeremonyBody.Commitment(Digest.Of(buffer.AsSpan(0, writer.Length)).ToString());
    }

    /// <summary>Creates a deal deterministically.</summary>
    public static CeremonyBody.Deal Deal(Roster roster, ReplicaId dealer, SecretPolynomial polynomial, ReadOnlySpan<byte> encryptionSecret)
    {
        var commitments = polynomial.Commit();
        var proof = new byte[BlsSignature.CompressedSize];
        using (var secret = polynomial.Secret())
            secret.Sign(ProofStatement(roster, dealer, commitments.GroupKey), proof);

        var shares = ImmutableArray.CreateBuilder<string>(roster.Committee.Size);
        foreach (var receiver in roster.Committee.Members)
        {
            using var share = polynomial.Share(roster.ParticipantOf(receiver));
            shares.Add(SealedShare.Seal(encryptionSecret, roster, dealer, receiver, share));
        }

        return new CeremonyBody.Deal(
            [.. commitments.Coefficients.Select(BlsKeyText.Of)], Convert.ToHexStringLower(proof), shares.MoveToImmutable());
    }

    /// <summary>Checks the publicly verifiable parts of a deal. The reason is null on success.</summary>
    public static (FeldmanCommitments? Commitments, string? Reason) Check(
        Roster roster, ReplicaId dealer, CeremonyBody.Commitment commitment, CeremonyBody.Deal deal)
    {
        var (coefficients, size) = (roster.Terms.Coefficients, roster.Committee.Size);
        if (deal.Commitments.Length != coefficients || deal.Shares.Length != size)
            return (null, $"{deal.Commitments.Length} commitments and {deal.Shares.Length} shares; {coefficients} and {size} make a deal");
        var points = deal.Commitments.Select(BlsKeyText.TryRead).ToList();
        if (points.FindIndex(point => point is null) is var bad and >= 0)
            return (null, $"its commitment {bad} is no point of G2");

        var polynomial = new FeldmanCommitments(points!);
        if (CommitTo(roster, dealer, polynomial) != commitment)
            return (null, "it dealt another polynomial than it had committed to");
        if (Hexadecimal.TryRead(deal.Proof, BlsSignature.CompressedSize) is not { } proof
            || !polynomial.GroupKey.Verify(ProofStatement(roster, dealer, polynomial.GroupKey), proof))
        {
            return (null, "it did not prove that it knows its secret");
        }

        return (polynomial, null);
    }

    /// <summary>Decrypts a share; null unless it lies on the polynomial.</summary>
    public static BlsSecretKey? TryOpen(
        Roster roster,
        ReplicaId dealer,
        FeldmanCommitments polynomial,
        CeremonyBody.Deal deal,
        ReplicaId receiver,
        ReadOnlySpan<byte> encryptionSecret) =>
        IfGood(
            polynomial,
            roster.ParticipantOf(receiver),
            SealedShare.TryOpen(encryptionSecret, roster, dealer, receiver, deal.Shares[roster.Committee.PositionOf(receiver)]));

    /// <summary>Parses a revealed share; null unless it lies on the polynomial.</summary>
    public static BlsSecretKey? TryRead(Roster roster, FeldmanCommitments polynomial, RevealedShare share) =>
        IfGood(
            polynomial,
            roster.ParticipantOf(share.Receiver),
            Hexadecimal.TryRead(share.Share, BlsSecretKey.Size) is { } bytes ? BlsSecretKey.TryRead(bytes) : null);

    public static RevealedShare Reveal(Roster roster, SecretPolynomial polynomial, ReplicaId receiver)
    {
        using var share = polynomial.Share(roster.ParticipantOf(receiver));
        return new RevealedShare(receiver, Convert.ToHexStringLower(BlsKeyText.SecretOf(share)));
    }

    private static BlsSecretKey? IfGood(FeldmanCommitments polynomial, int participant, BlsSecretKey? share)
    {
        if (share is null || polynomial.Verify(participant, share))
            return share;
        share.Dispose();
        return null;
    }

    private static HashedMessage ProofStatement(Roster roster, ReplicaId dealer, BlsPublicKey key)
    {
        Span<byte> buffer = stackalloc byte[Digest.Size + sizeof(int) + BlsPublicKey.Size];
        var writer = new CanonicalWriter(buffer);
        writer.Digest(roster.SessionDigest);
        writer.Int32(dealer.Index);
        writer.Bytes(BlsKeyText.Bytes(key));
        return HashedMessage.Of(buffer, ProofTag);
    }
}
