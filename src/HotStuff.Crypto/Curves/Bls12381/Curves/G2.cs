using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>The group of public keys: points of order r on y^2 = x^3 + 4 (1 + u) over Fp2.</summary>
[SkipLocalsInit]
internal static class G2
{
    public const int CompressedSize = 2 * Fp.Size;

    /// <summary>The standard generator.</summary>
    public static readonly Affine<Fp2> Generator = new()
    {
        X = new Fp2
        {
            C0 = Fp.FromHex("024aa2b2f08f0a91260805272dc51051c6e47ad4fa403b02b4510b647ae3d1770bac0326a805bbefd48056c8c121bdb8"),
            C1 = Fp.FromHex("13e02b6052719f607dacd3a088274f65596bd0d09920b61ab5da61bbdc7f5049334cf11213945d57e5ac7d055d042b7e"),
        },
        Y = new Fp2
        {
            C0 = Fp.FromHex("0ce5d527727d6e118cc9cdc6da2e351aadfd9baa8cbdd3a76d429a695160d12c923ac9cc3baca289e193548608b82801"),
            C1 = Fp.FromHex("0606c4a02ea734cc32acd2b02bc28b99cb3e287e85a763af267492ab572e99ab3f370d275cec1da1aaa9075ff05f79be"),
        },
    };

    private static readonly Fp2 B = new() { C0 = Fp.FromHex("4"), C1 = Fp.FromHex("4") };

    /// <summary>Accepts only canonical encodings of finite curve points. Does not check the subgroup.</summary>
    public static bool TryReadCompressed(ReadOnlySpan<byte> source, out Affine<Fp2> point)
    {
        point = default;
        if (source.Length != CompressedSize
            || (source[0] & (PointEncoding.Compressed | PointEncoding.Infinity)) != PointEncoding.Compressed)
            return false;
        Span<byte> plain = stackalloc byte[CompressedSize];
        source.CopyTo(plain);
        plain[0] &= unchecked((byte)~PointEncoding.Flags);
        if (!TryRead(plain, out point.X))
            return false;

        RightSide(point.X, out var square);
        if (!Fp2.TrySqrt(square, out point.Y))
            return false;
        if (Fp2.IsLarge(point.Y) != ((source[0] & PointEncoding.LargeY) != 0))
            Fp2.Neg(point.Y, out point.Y);
        return true;
    }

    /// <summary>Writes 96 bytes.</summary>
    public static void WriteCompressed(in Affine<Fp2> point, Span<byte> destination)
    {
        Write(point.X, destination);
        destination[0] |= (byte)(PointEncoding.Compressed | (Fp2.IsLarge(point.Y) ? PointEncoding.LargeY : 0));
    }

    /// <summary>Tests for order r with one multiplication by x (Scott, "A note on group membership tests", 2021).</summary>
    public static bool IsInSubgroup(in Affine<Fp2> point)
    {
        var p = Point<Fp2>.From(point);
        Curve.TimesX(p, out var q);
        Endomorphism(p, out p);
        Point<Fp2>.Add(p, q, out p);
        return Point<Fp2>.IsInfinity(p);
    }

    /// <summary>The untwist-Frobenius-twist map psi: r = x p, for p in G2.</summary>
    public static void Endomorphism(in Point<Fp2> p, out Point<Fp2> r)
    {
        Fp2.Times(p.X, 1, out var x);
        Fp2.Conjugate(x, out x);
        Fp2.Mul(x, FieldConstants.EndomorphismX, out r.X);
        Fp2.Conjugate(p.Y, out var y);
        Fp2.Mul(y, FieldConstants.EndomorphismY, out r.Y);
        Fp2.Conjugate(p.Z, out r.Z);
    }

    private static bool TryRead(ReadOnlySpan<byte> source, out Fp2 value)
    {
        var high = Fp.TryRead(source[..Fp.Size], out value.C1);
        return Fp.TryRead(source[Fp.Size..], out value.C0) & high;
    }

    private static void Write(in Fp2 value, Span<byte> destination)
    {
        Fp.Write(value.C1, destination);
        Fp.Write(value.C0, destination[Fp.Size..]);
    }

    private static void RightSide(in Fp2 x, out Fp2 r)
    {
        Fp2.Sqr(x, out r);
        Fp2.Mul(r, x, out r);
        Fp2.AddCarried(r, B, out r);
    }
}
