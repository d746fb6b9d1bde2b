using CsCheck;
using HotStuff.Curves.Tests.Fields;

namespace HotStuff.Curves.Tests.Lanes;

public sealed class LanePairingTests
{
    [LanesFact]
    public void Pairings_are_those_of_the_scalar_field() => Numbers.BelowR.Array[4].Sample(
        factors =>
        {
            // Zero times a point of G1 is infinity; there are no lines for infinity in G2.
            AssertSame(Multiply(factors[0]), Prepare(factors[1]), Multiply(factors[2]), Prepare(factors[3]));
        },
        iter: TestDepth.Of(500));

    [LanesFact]
    public void Infinity_and_points_that_cancel_pair_to_1()
    {
        var point = Multiply(5);
        Point<Fp>.Neg(point, out var negative);
        Assert.True(Fp12.IsOne(AssertSame(point, PreparedG2.Generator, negative, PreparedG2.Generator)));
        Assert.True(Fp12.IsOne(AssertSame(Point<Fp>.Infinity, PreparedG2.Generator, Point<Fp>.Infinity, Prepare(7))));
        Assert.False(Fp12.IsOne(AssertSame(point, PreparedG2.Generator, Point<Fp>.Infinity, PreparedG2.Generator)));
    }

    private static Fp12 AssertSame(in Point<Fp> p1, PreparedG2 q1, in Point<Fp> p2, PreparedG2 q2)
    {
        PreparedG1.Prepare(p1, p2, out var prepared1, out var prepared2);
        LanePairing.PairProduct(prepared1, q1, prepared2, q2, out var value);

        AtePairing.MillerLoop(prepared1, q1, prepared2, q2, out var scalar);
        FinalExponentiation.Power(scalar, out scalar);
        Assert.True(Fp12.Equal(value, scalar));
        return value;
    }

    private static Point<Fp> Multiply(System.Numerics.BigInteger factor)
    {
        SecretMultiplication.Multiply(Point<Fp>.From(G1.Generator), Numbers.ToFr(factor), out var point);
        return point;
    }

    private static PreparedG2 Prepare(System.Numerics.BigInteger factor)
    {
        SecretMultiplication.Multiply(Point<Fp2>.From(G2.Generator), Numbers.ToFr(factor), out var point);
        return Point<Fp2>.TryToAffine(point, out var affine) ? new PreparedG2(affine) : PreparedG2.Generator;
    }
}
