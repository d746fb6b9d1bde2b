using System.Collections.Immutable;
using System.Security.Cryptography;
using HotStuff.Consensus;
using NSec.Cryptography;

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
        foreach (var receiver in roster.Committee.Validators)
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
            return (null, $"{deal.Commitments.Length} commitments and {deal.Shares.Length} shares; a deal needs {coefficients} and {size}");
        var points = deal.Commitments.Select(BlsKeyText.TryRead).ToList();
        if (points.FindIndex(point => point is null) is var bad and >= 0)
            return (null, $"its commitment {bad} is not a point of G2");

        var polynomial = new FeldmanCommitments(points!);
        if (CommitTo(roster, dealer, polynomial) != commitment)
            return (null, "it dealt a different polynomial than it had committed to");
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

/// <summary>
/// Encrypts shares with ChaCha20-Poly1305. The key derives from X25519 by HKDF-SHA-256, with session, dealer and receiver as context.
/// </summary>
/// <remarks>
/// A zero nonce is safe: each key is bound to one ceremony, dealer and receiver, so it encrypts only one share. Encryption is
/// deterministic, so a restarted dealer publishes the same bytes.
/// </remarks>
internal static class SealedShare
{
    public const int KeySize = 32;

    private const int Size = BlsSecretKey.Size + 16;

    private static readonly KeyAgreementAlgorithm Agreement = KeyAgreementAlgorithm.X25519;
    private static readonly AeadAlgorithm Cipher = AeadAlgorithm.ChaCha20Poly1305;
    private static readonly byte[] Nonce = new byte[12];

    public static string PublicKeyOf(ReadOnlySpan<byte> secret)
    {
        using var key = Key.Import(Agreement, secret, KeyBlobFormat.RawPrivateKey);
        return Convert.ToHexStringLower(key.PublicKey.Export(KeyBlobFormat.RawPublicKey));
    }

    /// <summary>Rejects malformed keys and points of small order.</summary>
    public static bool IsEncryptionKey(string text)
    {
        if (TryImport(text) is not { } key)
            return false;
        using var anyone = Key.Create(Agreement);
        using var agreed = Agreement.Agree(anyone, key);
        return agreed is not null;
    }

    /// <summary>Encrypts a share with the dealer's secret, and returns 96 hexadecimal digits.</summary>
    public static string Seal(ReadOnlySpan<byte> secret, Roster roster, ReplicaId dealer, ReplicaId receiver, BlsSecretKey share)
    {
        var context = Context(roster, dealer, receiver);
        using var key = Agree(secret, roster.MemberOf(receiver).EncryptionKey, roster, context);
        Span<byte> plain = stackalloc byte[BlsSecretKey.Size];
        share.Write(plain);
        var encrypted = Cipher.Encrypt(key, Nonce, context, plain);
        CryptographicOperations.ZeroMemory(plain);
        return Convert.ToHexStringLower(encrypted);
    }

    /// <summary>Decrypts with the receiver's secret; null if authentication fails or the share is malformed.</summary>
    public static BlsSecretKey? TryOpen(ReadOnlySpan<byte> secret, Roster roster, ReplicaId dealer, ReplicaId receiver, string encrypted)
    {
        if (Hexadecimal.TryRead(encrypted, Size) is not { } bytes)
            return null;

        var context = Context(roster, dealer, receiver);
        using var key = Agree(secret, roster.MemberOf(dealer).EncryptionKey, roster, context);
        Span<byte> plain = stackalloc byte[BlsSecretKey.Size];
        var share = Cipher.Decrypt(key, Nonce, context, bytes, plain) ? BlsSecretKey.TryRead(plain) : null;
        CryptographicOperations.ZeroMemory(plain);
        return share;
    }

    private static Key Agree(ReadOnlySpan<byte> secret, string other, Roster roster, ReadOnlySpan<byte> context)
    {
        using var own = Key.Import(Agreement, secret, KeyBlobFormat.RawPrivateKey);
        using var agreed = Agreement.Agree(own, TryImport(other)!)
            ?? throw new ArgumentException("the roster checked that keys agree", nameof(other));
        return KeyDerivationAlgorithm.HkdfSha256.DeriveKey(agreed, roster.SessionDigest.ToArray(), context, Cipher);
    }

    private static PublicKey? TryImport(string text) =>
        Hexadecimal.TryRead(text, KeySize) is { } bytes && PublicKey.TryImport(Agreement, bytes, KeyBlobFormat.RawPublicKey, out var key)
            ? key
            : null;

    private static byte[] Context(Roster roster, ReplicaId dealer, ReplicaId receiver)
    {
        Span<byte> buffer = stackalloc byte[64 + Digest.Size];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/keygen/share/1"u8);
        writer.Digest(roster.SessionDigest);
        writer.Int32(dealer.Index);
        writer.Int32(receiver.Index);
        return buffer[..writer.Length].ToArray();
    }
}
