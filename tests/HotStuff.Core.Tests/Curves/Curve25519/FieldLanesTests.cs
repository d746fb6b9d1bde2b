using System.Numerics;
using System.Runtime.Intrinsics;
using CsCheck;
using static HotStuff.Curves.Tests.Curve25519.Numbers;

namespace HotStuff.Curves.Tests.Curve25519;

public sealed class FieldLanesTests
{
    private const int Lanes = 8;
    private const double Reduced = (1L << 50) + (1L << 14);

    [Theory, On(Kernel.Avx2), On(Kernel.Avx512)]
    public void Products_match_integer_arithmetic_and_are_reduced(Kernel kernel) => Gen.Select(Limbs(1L << 51), Limbs((1L << 52) - 1)).Sample(
        (a, b) =>
        {
            var product = Mul(kernel, FromLimbs(a), FromLimbs(b));
            for (var lane = 0; lane < Lanes; lane++)
                Assert.Equal(NumberAt(FromLimbs(a), lane) * NumberAt(FromLimbs(b), lane) % P, NumberAt(product, lane));
            AssertReduced(product);
        },
        iter: TestDepth.Of(5000));

    [Theory, On(Kernel.Avx2), On(Kernel.Avx512)]
    public void The_largest_limbs_of_either_sign_do_not_overflow(Kernel kernel)
    {
        foreach (var (left, right) in new[] { (1L << 51, (1L << 52) - 1), (-(1L << 51), (1L << 52) - 1), ((1L << 52) - 1, -(1L << 51)), (-(1L << 51), 1 - (1L << 52)) })
        {
            var a = FromLimbs([.. Enumerable.Repeat(left, 5 * Lanes)]);
            var b = FromLimbs([.. Enumerable.Repeat(right, 5 * Lanes)]);
            var product = Mul(kernel, a, b);
            Assert.Equal(NumberAt(a, 0) * NumberAt(b, 0) % P, NumberAt(product, 0));
            AssertReduced(product);
        }
    }

    [Theory, On(Kernel.Avx2), On(Kernel.Avx512)]
    public void A_limb_with_all_bits_set_takes_a_carry(Kernel kernel)
    {
        // 1 times a number whose first limb is the largest or smallest that a carry leaves, and takes 19 more or less from the last.
        foreach (var (first, last) in new[] { ((1L << 50) - 1, (1L << 50) + 5), (-(1L << 50), -(1L << 50) - 5) })
        {
            var one = FromLimbs([.. Enumerable.Repeat(1L, Lanes), .. new long[4 * Lanes]]);
            var number = FromLimbs([.. Enumerable.Repeat(first, Lanes), .. new long[3 * Lanes], .. Enumerable.Repeat(last, Lanes)]);
            var product = Mul(kernel, one, number);
            Assert.Equal(NumberAt(number, 0), NumberAt(product, 0));
            AssertReduced(product);
        }
    }

    [Theory, On(Kernel.Avx2), On(Kernel.Avx512)]
    public void Carrying_changes_no_number(Kernel kernel) => Limbs(1L << 53).Sample(
        limbs =>
        {
            var a = FromLimbs(limbs);
            var carried = Join(FieldQuad.Carry(Half(a, 0)), FieldQuad.Carry(Half(a, 1)));
            if (kernel == Kernel.Avx512)
                Assert.Equal(Vectors(FieldLanes.Carry(a)), Vectors(carried));
            for (var lane = 0; lane < Lanes; lane++)
                Assert.Equal(NumberAt(a, lane), NumberAt(carried, lane));
            AssertReduced(carried);
        },
        iter: TestDepth.Of(2000));

    /// <summary>Multiplies with AVX2, and asserts that the AVX-512 kernel, if selected, gives the same limbs.</summary>
    private static FieldLanes Mul(Kernel kernel, FieldLanes a, FieldLanes b)
    {
        FieldQuad.Mul(Half(a, 0), Half(b, 0), out var lower);
        FieldQuad.Mul(Half(a, 1), Half(b, 1), out var upper);
        if (kernel == Kernel.Avx512)
        {
            FieldLanes.Mul(a, b, out var product);
            Assert.Equal(Vectors(product), Vectors(Join(lower, upper)));
        }

        return Join(lower, upper);
    }

    private static FieldQuad Half(FieldLanes a, int half)
    {
        var limbs = Array.ConvertAll(Vectors(a), vector => half == 0 ? vector.GetLower() : vector.GetUpper());
        return new FieldQuad(limbs[0], limbs[1], limbs[2], limbs[3], limbs[4]);
    }

    private static FieldLanes Join(FieldQuad a, FieldQuad b) => new(
        Vector512.Create(a.L0, b.L0), Vector512.Create(a.L1, b.L1), Vector512.Create(a.L2, b.L2),
        Vector512.Create(a.L3, b.L3), Vector512.Create(a.L4, b.L4));

    private static Gen<long[]> Limbs(long bound) =>
        Gen.OneOf(Gen.Long[-bound, bound], OneOf(0L, bound, -bound, bound - 1, (1L << 50) + 1, -(1L << 50) - 1)).Array[5 * Lanes];

    private static FieldLanes FromLimbs(long[] limbs) =>
        new(Vector(limbs, 0), Vector(limbs, 1), Vector(limbs, 2), Vector(limbs, 3), Vector(limbs, 4));

    private static Vector512<double> Vector(long[] limbs, int index) => Vector512.ConvertToDouble(Vector512.Create(limbs, Lanes * index));

    private static BigInteger NumberAt(FieldLanes a, int lane) => OfLimbs([.. Vectors(a).Select(vector => (BigInteger)vector[lane])]);

    private static Vector512<double>[] Vectors(FieldLanes a) => [a.L0, a.L1, a.L2, a.L3, a.L4];

    private static void AssertReduced(FieldLanes a) =>
        Assert.All(Vectors(a), vector => Assert.True(Vector512.LessThanOrEqualAll(Vector512.Abs(vector), Vector512.Create(Reduced))));
}
