using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>
/// The pairing with eight SIMD lanes. It computes the same values as <see cref="AtePairing.MillerLoop"/> and
/// <see cref="FinalExponentiation"/>, several times as fast.
/// </summary>
[SkipLocalsInit]
internal static class LanePairing
{
    private static readonly Fp12Lanes Three = MakeThree();
    private static readonly Fp12Lanes Third = MakeThird();
    private static readonly Fp12Lanes FrobeniusFactors = Fill(i => FieldConstants.Frobenius[i]);
    private static readonly Fp12Lanes FrobeniusTwiceFactors = Fill(i => new Fp2 { C0 = FieldConstants.FrobeniusTwice[i] });

    /// <summary>e(p1, q1) e(p2, q2).</summary>
    public static void PairProduct(in PreparedG1 p1, PreparedG2 q1, in PreparedG1 p2, PreparedG2 q2, out Fp12 value)
    {
        ref var tower = ref TowerLanes.OfThread;
        MillerLoop(ref tower, p1, q1, p2, q2);
        RaiseToFinalPower(ref tower);
        Fp12Lanes.Read(ref tower.Value, out value);
    }

    private static void MillerLoop(ref TowerLanes tower, in PreparedG1 p1, PreparedG2 q1, in PreparedG1 p2, PreparedG2 q2)
    {
        FpLanes points = default;
        for (var lane = 0; lane < FpLanes.Lanes; lane += 2)
        {
            var point = lane < 4 ? p1 : p2;
            FpLanes.Write(point.OneOverY, ref points, lane);
            FpLanes.Write(point.XOverY, ref points, lane + 1);
        }

        Fp12Lanes.Write(Fp12.One, out tower.Value);
        var count = 0;
        for (var bit = 62; bit >= 0; bit--)
        {
            tower.Sqr();
            Evaluate(ref tower);
            if ((Curve.X >> bit & 1) != 0)
                Evaluate(ref tower);
        }

        // Conjugate, because the loop ran over |x| and the curve parameter x is negative.
        Fp12Lanes.Conjugate(tower.Value, out tower.Value);

        void Evaluate(ref TowerLanes tower)
        {
            var lane = 2 * (count % 2);
            if (lane == 0)
                tower.EvaluateLines(q1.PairOfLines(count / 2), q2.PairOfLines(count / 2), points);
            tower.MulByLine(lane);
            tower.MulByLine(lane + 4);
            count++;
        }
    }

    /// <summary>The same exponentiation as <see cref="FinalExponentiation"/>, in the same steps.</summary>
    private static void RaiseToFinalPower(ref TowerLanes tower)
    {
        // f^(p^6 - 1), then to the power of p^2 + 1.
        Fp12Lanes.Read(ref tower.Value, out var number);
        Fp12.Invert(number, out number);
        Fp12Lanes.Write(number, out var t);
        Fp12Lanes.Conjugate(tower.Value, out tower.Value);
        tower.Mul(t);
        t = tower.Value;
        tower.Scale(FrobeniusTwiceFactors);
        tower.Mul(t);
        var easy = tower.Value;

        RaiseToXMinusOne(ref tower);
        RaiseToXMinusOne(ref tower);

        // Raise to the power x + p.
        t = tower.Value;
        RaiseToX(ref tower);
        var powered = tower.Value;
        Fp12Lanes.ConjugateCoefficients(t, out tower.Value);
        tower.Scale(FrobeniusFactors);
        tower.Mul(powered);

        // Raise to the power x^2 + p^2 - 1.
        t = tower.Value;
        RaiseToX(ref tower);
        RaiseToX(ref tower);
        powered = tower.Value;
        tower.Value = t;
        tower.Scale(FrobeniusTwiceFactors);
        tower.Mul(powered);
        Fp12Lanes.Conjugate(t, out t);
        tower.Mul(t);

        tower.Mul(easy);
        tower.Mul(easy);
        tower.Mul(easy);
    }

    private static void RaiseToXMinusOne(ref TowerLanes tower)
    {
        Fp12Lanes.Conjugate(tower.Value, out var inverse);
        RaiseToX(ref tower);
        tower.Mul(inverse);
    }

    private static void RaiseToX(ref TowerLanes tower)
    {
        var a = tower.Value;
        // Work with three times the power, as SqrTripled requires.
        tower.Scale(Three);
        for (var bit = 62; bit >= 0; bit--)
        {
            tower.SqrTripled();
            if ((Curve.X >> bit & 1) != 0)
                tower.Mul(a);
        }

        // Remove the factor 3. Then conjugate, which inverts, because the loop ran over |x| and x is negative.
        tower.Scale(Third);
        Fp12Lanes.Conjugate(tower.Value, out tower.Value);
    }

    private static Fp12Lanes MakeThree()
    {
        Fp.Times(Fp.One, 3, out var three);
        return Fill(_ => new Fp2 { C0 = three });
    }

    private static Fp12Lanes MakeThird()
    {
        Fp.Times(Fp.One, 3, out var third);
        Fp.Invert(third, out third);
        return Fill(_ => new Fp2 { C0 = third });
    }

    private static Fp12Lanes Fill(Func<int, Fp2> coefficient)
    {
        Fp12Lanes r = default;
        for (var i = 0; i < Fp12Lanes.Coefficients; i++)
            Fp12Lanes.Write(coefficient(i), ref r, i);
        return r;
    }
}
