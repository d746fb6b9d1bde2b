using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>First-byte flags of the ZCash point encoding.</summary>
/// <remarks>
/// A compressed point is x, an uncompressed one x and y, big-endian. Fp2 elements have the coefficient of u first. Coordinates are below p,
/// so encodings are canonical. Decoding rejects infinity, which is neither a key nor a signature.
/// </remarks>
[SkipLocalsInit]
internal static class PointEncoding
{
    public const byte Compressed = 0x80;

    public const byte Infinity = 0x40;

    /// <summary>Selects the larger y; compressed encodings only.</summary>
    public const byte LargeY = 0x20;

    public const byte Flags = Compressed | Infinity | LargeY;
}
