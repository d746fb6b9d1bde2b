using System.Numerics;
using System.Runtime.Intrinsics;
using CsCheck;

namespace HotStuff.Curves.Tests.Lanes;

/// <summary>Converts between lanes and integers, and generates extreme values.</summary>
internal static class LaneNumbers
{
    /// <summary>The largest limb of a reduced number.</summary>
    public const long Limb = (1L << 47) + (1L << 13);

    /// <summary>The largest last limb, one less than that of p.</summary>
    public const long LastLimb = 0x1a0111ea397e;

    /// <summary>
    /// The limbs of eight numbers, at most as large as those of a reduced one times a factor; sometimes all of them are the largest.
    /// </summary>
    public static Gen<long[][]> Limbs(long factor)
    {
        var limb = UpTo(factor * Limb);
        var last = UpTo(factor * LastLimb);
        var mixed = Gen.Select(
            limb.Array[FpLanes.Lanes].Array[FpLanes.Limbs - 1], last.Array[FpLanes.Lanes], (lower, top) => (long[][])[.. lower, top]);
        return Gen.OneOf(mixed, Gen.Bool.Select(negative => Largest(negative ? -factor : factor)));
    }

    /// <summary>The limbs of eight numbers, all as large as possible.</summary>
    public static long[][] Largest(long factor)
    {
        var limbs = Enumerable.Repeat(Limb, FpLanes.Limbs - 1).Append(LastLimb);
        return [.. limbs.Select(limb => (long[])[.. Enumerable.Repeat(factor * limb, FpLanes.Lanes)])];
    }

    private static Gen<long> UpTo(long bound)
    {
        long[] edges = [0, 1, -1, bound, -bound];
        return Gen.OneOf(Gen.Long[-bound, bound], Gen.Int[0, edges.Length - 1].Select(i => edges[i]));
    }

    public static FpLanes ToLanes(long[][] limbs)
    {
        FpLanes lanes = default;
        for (var i = 0; i < FpLanes.Limbs; i++)
            lanes[i] = Vector512.ConvertToDouble(Vector512.Create(limbs[i]));
        return lanes;
    }

    public static BigInteger NumberAt(in FpLanes lanes, int lane)
    {
        var number = BigInteger.Zero;
        for (var i = FpLanes.Limbs - 1; i >= 0; i--)
            number = (number << FpLanes.LimbBits) + (BigInteger)lanes[i][lane];
        return number;
    }

    public static BigInteger NumberAt(in FpLanesWide columns, int lane)
    {
        var number = BigInteger.Zero;
        for (var i = FpLanesWide.Columns - 1; i >= 0; i--)
            number = (number << FpLanes.LimbBits) + columns[i][lane];
        return number;
    }
}
