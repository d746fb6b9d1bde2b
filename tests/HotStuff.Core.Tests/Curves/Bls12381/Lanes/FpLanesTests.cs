using System.Numerics;
using System.Runtime.Intrinsics;
using CsCheck;
using static HotStuff.Curves.Tests.Fields.Numbers;
using static HotStuff.Curves.Tests.Lanes.LaneNumbers;

namespace HotStuff.Curves.Tests.Lanes;

public sealed class FpLanesTests
{
    [Fact]
    public void Numbers_round_trip_through_a_lane() => Gen.Select(BelowP, Gen.Int[0, FpLanes.Lanes - 1]).Sample(
        (number, lane) =>
        {
            FpLanes lanes = default;
            FpLanes.Write(ToFp(number), ref lanes, lane);
            Assert.Equal(number, NumberAt(lanes, lane));
            FpLanes.Read(ref lanes, lane, out var read);
            Assert.Equal(number, Number(read));
        });

    [Fact]
    public void Negative_numbers_are_read_modulo_p() => Limbs(1).Sample(
        limbs =>
        {
            var lanes = ToLanes(limbs);
            FpLanes.Read(ref lanes, 3, out var read);
            Assert.Equal(Modulo(NumberAt(lanes, 3)), Number(read));
        });

    [LanesFact]
    public void Products_of_sums_match_integer_arithmetic_and_are_reduced() => Gen.Select(Limbs(2), Limbs(2)).Sample(
        (a, b) => AssertProduct(ToLanes(a), ToLanes(b)),
        iter: TestDepth.Of(5000));

    [LanesFact]
    public void The_largest_limbs_of_either_sign_do_not_overflow()
    {
        foreach (var (left, right) in new[] { (2, 2), (-2, 2), (2, -2), (-2, -2), (1, 4), (4, 1), (-4, 1), (1, -4) })
            AssertProduct(ToLanes(Largest(left)), ToLanes(Largest(right)));
    }

    [LanesFact]
    public void The_largest_columns_are_reduced() => Gen.Int[-1, 1].Array[FpLanesWide.Columns].Array[2].Sample(
        signs =>
        {
            // 2^46 in the last column make 26 p^2.
            FpLanesWide a = default, b = default;
            for (var i = 0; i < FpLanesWide.Columns; i++)
            {
                var column = i == FpLanesWide.Columns - 1 ? 1L << 45 : 1L << 59;
                a[i] = Vector512.Create(signs[0][i] * column);
                b[i] = Vector512.Create(signs[1][i] * column);
            }

            AssertReduced(a, b, default);
            AssertReduced(a, default, b);
        },
        iter: TestDepth.Of(5000));

    [LanesFact]
    public void Only_the_lanes_of_a_mask_are_subtracted()
    {
        FpLanesWide a = default, b = default;
        a[0] = Vector512.Create(7L);
        b[0] = Vector512.Create(2L);
        FpLanesWide.Reduce(a, b, LaneChoices.EvenLanes, a, out var reduced);
        Assert.Equal(Vector512.Create(-2.0, 0, -2, 0, -2, 0, 0, 0), reduced[0]);
    }

    [Fact]
    public void The_constants_of_the_reduction_are_powers_of_two_modulo_p()
    {
        var inverse = Math.ScaleB(1, 336) / (double)P;
        Assert.Equal(inverse, FpLanesWide.Quotients[0], inverse * 1e-15);
        for (var i = 0; i < FpLanes.Limbs; i++)
        {
            var remainder = Remainder(i);
            Assert.Equal(Modulo(BigInteger.One << (FpLanes.LimbBits * (FpLanes.Limbs + i))), Modulo(remainder));
            Assert.True(2 * BigInteger.Abs(remainder) < P);
            Assert.Equal((double)remainder / (double)P, FpLanesWide.Quotients[i + 1], 1e-15);
        }

        Assert.Equal(-P, Remainder(FpLanes.Limbs));
        foreach (var limb in FpLanesWide.Remainders)
            Assert.True(Math.Abs(limb) <= 1L << 47);
    }

    private static BigInteger Remainder(int row)
    {
        var number = BigInteger.Zero;
        foreach (var limb in FpLanesWide.Remainders.Slice(row * FpLanes.Limbs, FpLanes.Limbs).ToArray().Reverse())
            number = (number << FpLanes.LimbBits) + (BigInteger)limb;
        return number;
    }

    private static void AssertProduct(FpLanes a, FpLanes b)
    {
        FpLanesWide start = default;
        start[1] = Vector512.Create(-5L);
        FpLanesWide.AddProduct(
            start, new LaneFactor(in a, in a, in LaneChoices.Same), new LaneFactor(in b, in b, in LaneChoices.Same), out var product);
        for (var lane = 0; lane < FpLanes.Lanes; lane++)
            Assert.Equal((NumberAt(a, lane) * NumberAt(b, lane)) - (5L << FpLanes.LimbBits), NumberAt(product, lane));
        AssertReduced(product, default, default);
    }

    private static void AssertReduced(FpLanesWide a, FpLanesWide b, FpLanesWide c)
    {
        FpLanesWide.Reduce(a, b, LaneChoices.AllLanes, c, out var reduced);
        for (var lane = 0; lane < FpLanes.Lanes; lane++)
        {
            var number = NumberAt(reduced, lane);
            Assert.Equal(Modulo(NumberAt(a, lane) - NumberAt(b, lane) - NumberAt(c, lane)), Modulo(number));
            Assert.True(10 * BigInteger.Abs(number) < 8 * P);
            for (var i = 0; i < FpLanes.Limbs; i++)
                Assert.True(Math.Abs(reduced[i][lane]) <= Limb);
        }
    }

    private static BigInteger Modulo(BigInteger number) => ((number % P) + P) % P;
}
