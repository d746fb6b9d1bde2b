using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>
/// Bound of an unreduced value: <see cref="Low"/> to <see cref="High"/> times p^2, with limb magnitudes at most <see cref="Limb"/> * 2^56.
/// Debug builds only, like <see cref="FpBound"/>.
/// </summary>
[SkipLocalsInit]
internal readonly record struct WideBound(int Low, int High, int Limb)
{
    public static WideBound OfProduct(FpBound a, FpBound b)
    {
        FpBound.CheckLimbs(a, b);
        return new WideBound(0, a.Value * b.Value, 1);
    }

    public static WideBound OfSum(WideBound a, WideBound b) => new(a.Low + b.Low, a.High + b.High, a.Limb + b.Limb);

    public static WideBound OfDifference(WideBound a, WideBound b) => new(a.Low - b.High, a.High - b.Low, a.Limb + b.Limb);

    /// <summary>The bound after reduction, which adds p.</summary>
    public FpBound Reduced()
    {
        FpBound.Check(Low >= -FpBound.MaxProduct);
        FpBound.Check(Limb <= 100);
        return new FpBound(3 + ((High + FpBound.MaxProduct - 1) / FpBound.MaxProduct), 1);
    }
}
