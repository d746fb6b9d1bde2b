using System.Security.Cryptography;
using Google.Protobuf;
using NSec.Cryptography;

namespace HotStuff.ClientProtocol;

/// <summary>
/// A short-lived secret of one connection. Its HMAC replaces the replica's signature on results and answers that only this client must
/// believe (docs/internals/cryptography.md, "Reply keys"). Thread-safe.
/// </summary>
internal sealed class ReplyKey
{
    /// <summary>The size of X25519 keys, and of the agreed secret.</summary>
    public const int Size = 32;

    /// <summary>How long a client accepts a key, from its offer on. This bounds what a thief of the key can do.</summary>
    public static readonly TimeSpan AcceptedFor = TimeSpan.FromSeconds(60);

    /// <summary>How long a replica uses a key. The rest of <see cref="AcceptedFor"/> is for messages in transit.</summary>
    public static readonly TimeSpan UsedFor = AcceptedFor / 2;

    /// <summary>When a client that is getting replies offers the next key.</summary>
    public static readonly TimeSpan RenewedAfter = UsedFor / 2;

    private static readonly KeyAgreementAlgorithm Agreement = KeyAgreementAlgorithm.X25519;

    private readonly byte[] _secret;

    private ReplyKey(byte[] secret, long offeredAt)
    {
        _secret = secret;
        OfferedAt = offeredAt;
    }

    /// <summary>The timestamp at which this side sent or received the offer.</summary>
    public long OfferedAt { get; }

    public static ByteString PublicKeyOf(byte[] privateKey)
    {
        using var own = Key.Import(Agreement, privateKey, KeyBlobFormat.RawPrivateKey);
        return UnsafeByteOperations.UnsafeWrap(own.PublicKey.Export(KeyBlobFormat.RawPublicKey));
    }

    /// <summary>Derives the key of an exchange; null if the other side's public key is malformed or has small order.</summary>
    public static ReplyKey? TryAgree(byte[] privateKey, ByteString other, KeyExchange exchange, long offeredAt)
    {
        if (!PublicKey.TryImport(Agreement, other.Span, KeyBlobFormat.RawPublicKey, out var publicKey))
            return null;
        using var own = Key.Import(Agreement, privateKey, KeyBlobFormat.RawPrivateKey);
        using var agreed = Agreement.Agree(own, publicKey!);
        if (agreed is null)
            return null;
        byte[] context = [.. exchange.ClientKey.Span, .. exchange.ReplicaKey.Span];
        return new ReplyKey(KeyDerivationAlgorithm.HkdfSha256.DeriveBytes(agreed, "hotstuff/reply-key/1"u8, context, Size), offeredAt);
    }

    public ByteString MacOf(ReadOnlySpan<byte> statement) => UnsafeByteOperations.UnsafeWrap(HMACSHA256.HashData(_secret, statement));

    public bool Verify(ReadOnlySpan<byte> statement, ByteString mac) =>
        CryptographicOperations.FixedTimeEquals(MacOf(statement).Span, mac.Span);
}
