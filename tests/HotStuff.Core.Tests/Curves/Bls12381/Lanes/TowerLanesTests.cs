using CsCheck;
using HotStuff.Curves.Tests.Fields;
using static HotStuff.Curves.Tests.Lanes.LaneNumbers;

namespace HotStuff.Curves.Tests.Lanes;

/// <summary>Fp12 in lanes against the scalar one, also with the largest limbs that a reduced number may have.</summary>
public sealed class TowerLanesTests
{
    private static readonly Gen<Fp12Lanes> Elements = Gen.OneOf(
        Gen.Select(Limbs(1), Limbs(1), (c0, c1) => new Fp12Lanes { C0 = ToLanes(WithoutUnused(c0)), C1 = ToLanes(WithoutUnused(c1)) }),
        Numbers.BelowP.Array[12].Select(FromNumbers));

    [LanesFact]
    public void Products_are_those_of_the_scalar_field() => Gen.Select(Elements, Elements).Sample(
        (a, b) =>
        {
            Fp12.Mul(ToScalar(a), ToScalar(b), out var product);
            AssertValue(product, a, (ref TowerLanes tower) => tower.Mul(b));
        });

    [LanesFact]
    public void Squares_are_those_of_the_scalar_field() => Elements.Sample(
        a =>
        {
            Fp12.Sqr(ToScalar(a), out var square);
            AssertValue(square, a, (ref TowerLanes tower) => tower.Sqr());
        });

    [LanesFact]
    public void Three_times_a_cyclotomic_square_follows_from_three_times_the_number() => Elements.Sample(
        tripled =>
        {
            // The formula also holds for numbers outside the subgroup, although it does not give their squares.
            var number = Times(ToScalar(tripled), FpOf(3, inverse: true));
            Fp12.CyclotomicSqr(number, out var square);
            AssertValue(Times(square, FpOf(3, inverse: false)), tripled, (ref TowerLanes tower) => tower.SqrTripled());
        });

    [LanesFact]
    public void Coefficients_are_scaled_one_by_one() => Gen.Select(Elements, Elements).Sample(
        (a, b) =>
        {
            var (x, y) = (ToScalar(a), ToScalar(b));
            Fp12 scaled;
            Fp2.Mul(x.C0.C0, y.C0.C0, out scaled.C0.C0);
            Fp2.Mul(x.C0.C1, y.C0.C1, out scaled.C0.C1);
            Fp2.Mul(x.C0.C2, y.C0.C2, out scaled.C0.C2);
            Fp2.Mul(x.C1.C0, y.C1.C0, out scaled.C1.C0);
            Fp2.Mul(x.C1.C1, y.C1.C1, out scaled.C1.C1);
            Fp2.Mul(x.C1.C2, y.C1.C2, out scaled.C1.C2);
            AssertValue(scaled, a, (ref TowerLanes tower) => tower.Scale(b));
        });

    [LanesFact]
    public void Lines_are_evaluated_and_multiplied_as_in_the_scalar_field() => Gen.Select(Elements, Limbs(1), Limbs(1), Limbs(1)).Sample(
        (a, lines0, lines1, numbers) =>
        {
            var (c0, c1, factors) = (ToLanes(lines0), ToLanes(lines1), ToLanes(numbers));
            var (first, second) = (Half(lines0, lines1, 0), Half(lines0, lines1, 4));
            for (var lane = 0; lane < FpLanes.Lanes; lane += 2)
            {
                Fp12.MulByLine(ToScalar(a), Evaluated(c0, c1, factors, lane), Evaluated(c0, c1, factors, lane + 1), out var product);
                AssertValue(
                    product,
                    a,
                    (ref TowerLanes tower) =>
                    {
                        tower.EvaluateLines(first, second, factors);
                        tower.MulByLine(lane);
                    });
            }
        });

    [LanesFact]
    public void Conjugates_are_those_of_the_scalar_field() => Elements.Sample(
        a =>
        {
            Fp12.Conjugate(ToScalar(a), out var conjugate);
            Fp12Lanes.Conjugate(a, out var lanes);
            Assert.True(Fp12.Equal(ToScalar(lanes), conjugate));
        });

    private delegate void Operation(ref TowerLanes tower);

    private static void AssertValue(in Fp12 expected, in Fp12Lanes a, Operation operation)
    {
        ref var tower = ref TowerLanes.OfThread;
        tower.Value = a;
        operation(ref tower);
        Assert.True(Fp12.Equal(ToScalar(tower.Value), expected));

        // Squaring needs lanes 6 and 7 to stay zero.
        for (var i = 0; i < FpLanes.Limbs; i++)
            Assert.Equal((0.0, 0.0, 0.0, 0.0), (tower.Value.C0[i][6], tower.Value.C0[i][7], tower.Value.C1[i][6], tower.Value.C1[i][7]));
    }

    private static Fp2 Evaluated(FpLanes c0, FpLanes c1, FpLanes factors, int lane)
    {
        Fp2 coefficient;
        FpLanes.Read(ref c0, lane, out coefficient.C0);
        FpLanes.Read(ref c1, lane, out coefficient.C1);
        FpLanes.Read(ref factors, lane, out var factor);
        Fp2.Mul(coefficient, factor, out coefficient);
        return coefficient;
    }

    private static double[] Half(long[][] c0, long[][] c1, int lane) =>
        [.. c0.Concat(c1).SelectMany(limb => limb[lane..(lane + 4)]).Select(limb => (double)limb)];

    private static long[][] WithoutUnused(long[][] limbs) => [.. limbs.Select(limb => (long[])[.. limb[..Fp12Lanes.Coefficients], 0, 0])];

    private static Fp12Lanes FromNumbers(System.Numerics.BigInteger[] numbers)
    {
        Fp12Lanes lanes = default;
        for (var i = 0; i < Fp12Lanes.Coefficients; i++)
            Fp12Lanes.Write(Numbers.ToFp2(numbers[2 * i], numbers[(2 * i) + 1]), ref lanes, i);
        return lanes;
    }

    private static Fp12 ToScalar(Fp12Lanes lanes)
    {
        Fp12Lanes.Read(ref lanes, out var scalar);
        return scalar;
    }

    private static Fp FpOf(uint number, bool inverse)
    {
        Fp.Times(Fp.One, number, out var factor);
        if (inverse)
            Fp.Invert(factor, out factor);
        return factor;
    }

    private static Fp12 Times(Fp12 a, Fp factor)
    {
        Fp12 other = default;
        other.C0.C0.C0 = factor;
        Fp12.Mul(a, other, out var product);
        return product;
    }
}
