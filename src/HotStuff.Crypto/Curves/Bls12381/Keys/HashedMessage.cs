using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>A message hashed to G1. Reuse it for all shares and certificates.</summary>
/// <remarks>Signing or verifying the default value throws <see cref="ArgumentException"/>.</remarks>
[SkipLocalsInit]
internal readonly struct HashedMessage
{
    internal readonly Point<Fp> Point;

    internal HashedMessage(in Point<Fp> point) => Point = point;

    // Basic and proof-of-possession ciphersuites with signatures in G1 (draft-irtf-cfrg-bls-signature, section 4.2). The latter makes
    // aggregation safe.
    private static ReadOnlySpan<byte> SignatureTag => "BLS_SIG_BLS12381G1_XMD:SHA-256_SSWU_RO_NUL_"u8;

    private static ReadOnlySpan<byte> AggregateTag => "BLS_SIG_BLS12381G1_XMD:SHA-256_SSWU_RO_POP_"u8;

    private static ReadOnlySpan<byte> PossessionTag => "BLS_POP_BLS12381G1_XMD:SHA-256_SSWU_RO_POP_"u8;

    /// <summary>Hashes under the standard tag <c>BLS_SIG_BLS12381G1_XMD:SHA-256_SSWU_RO_NUL_</c>.</summary>
    public static HashedMessage Of(ReadOnlySpan<byte> message) => Of(message, SignatureTag);

    /// <summary>
    /// Hashes for aggregation (<see cref="MultiSignatureKeys"/>), under the standard proof-of-possession tag
    /// <c>BLS_SIG_BLS12381G1_XMD:SHA-256_SSWU_RO_POP_</c>.
    /// </summary>
    public static HashedMessage OfAggregate(ReadOnlySpan<byte> message) => Of(message, AggregateTag);

    /// <summary>Hashes under an application's domain separation tag.</summary>
    public static HashedMessage Of(ReadOnlySpan<byte> message, ReadOnlySpan<byte> tag)
    {
        HashToCurve.ToG1(message, tag, out var point);
        return new HashedMessage(point);
    }

    /// <summary>Hashes a public key under a separate tag, so that no signature doubles as a proof of possession.</summary>
    internal static HashedMessage OfKey(ReadOnlySpan<byte> publicKey) => Of(publicKey, PossessionTag);
}
