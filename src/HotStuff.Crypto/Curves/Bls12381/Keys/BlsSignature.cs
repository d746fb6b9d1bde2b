using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>Signatures are G1 points: 48 bytes compressed, or 96 uncompressed, which saves the reader a square root.</summary>
[SkipLocalsInit]
internal static class BlsSignature
{
    /// <summary>Size of a compressed signature in bytes.</summary>
    public const int CompressedSize = G1.CompressedSize;

    /// <summary>Size of an uncompressed signature in bytes.</summary>
    public const int UncompressedSize = G1.UncompressedSize;

    /// <summary>Reads either encoding, without checking the subgroup.</summary>
    internal static bool TryRead(ReadOnlySpan<byte> signature, out Affine<Fp> point) =>
        signature.Length == CompressedSize ? G1.TryReadCompressed(signature, out point) : G1.TryReadUncompressed(signature, out point);

    /// <summary>Writes the compressed or uncompressed form, depending on the destination's length; false for infinity.</summary>
    internal static bool TryWrite(in Point<Fp> point, Span<byte> signature)
    {
        if (!Point<Fp>.TryToAffine(point, out var affine))
            return false;

        switch (signature.Length)
        {
            case CompressedSize:
                G1.WriteCompressed(affine, signature);
                return true;
            case UncompressedSize:
                G1.WriteUncompressed(affine, signature);
                return true;
            default:
                throw new ArgumentException(
                    $"{signature.Length} bytes for a signature of {CompressedSize} or {UncompressedSize}", nameof(signature));
        }
    }
}
