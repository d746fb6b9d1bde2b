using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>
/// Worst-case bound: value below <see cref="Value"/> * p, limbs below <see cref="Limb"/> * 2^56. Only debug builds track and check it. It
/// is independent of the actual values, so one run of a formula checks its bounds for all inputs.
/// </summary>
[SkipLocalsInit]
internal readonly record struct FpBound(int Value, int Limb)
{
    /// <summary>floor(R / p). Products with at most this bound reduce to below 3p.</summary>
    public const int MaxProduct = 2520;

    /// <summary>Keeps seven limb products, seven reduction products and the incoming carry below 256 * 2^56.</summary>
    public const int MaxLimbProduct = 33;

    /// <summary>The multiple of p that <see cref="Fp.Sub"/> adds, and thus the subtrahend's maximum bound.</summary>
    public const int Subtrahend = 8;

    public static FpBound OfSum(FpBound a, FpBound b) => new(a.Value + b.Value, a.Limb + b.Limb);

    public static FpBound OfDifference(FpBound a, FpBound b)
    {
        Check(b.Value <= Subtrahend);
        Check(a.Limb + b.Limb < 100);
        return new FpBound(a.Value + Subtrahend, 1);
    }

    public static FpBound OfProduct(FpBound a, FpBound b)
    {
        Check(a.Value * b.Value <= MaxProduct);
        CheckLimbs(a, b);
        return new FpBound(3, 1);
    }

    public static FpBound OfMultiple(FpBound a, int factor)
    {
        // The quotient is below the value bound, so subtracting quotient * p keeps limbs within signed 64 bits.
        Check(a.Limb * factor <= 120);
        Check(a.Value * factor <= 120);
        return new FpBound(2, 1);
    }

    public static FpBound OfThreeAndTwo(FpBound a, FpBound b)
    {
        Check(a.Value <= 8 && a.Limb <= 8);
        Check(b.Value <= 8 && b.Limb <= 8);
        return new FpBound(2, 1);
    }

    /// <summary>Checks that the limbs of two factors still fit 64 bits after the multiplication shifts them by 3 and 5 bits.</summary>
    [Conditional("DEBUG")]
    public static void CheckLimbs(FpBound a, FpBound b)
    {
        Check(a.Limb * b.Limb <= MaxLimbProduct);
        Check(a.Limb <= 32);
        Check(b.Limb <= 8);
    }

    [Conditional("DEBUG")]
    public static void Check(bool holds) => Debug.Assert(holds, "a value's bound is too large for this operation");
}
