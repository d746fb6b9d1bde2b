namespace HotStuff.Curves;

/// <summary>
/// The simplified SWU map (RFC 9380, 6.6.3; straight-line in F.2) onto y^2 = x^3 + A x + B, followed by the isogeny. It keeps numerators
/// and denominators apart to avoid inversions.
/// </summary>
/// <remarks>
/// Branches on hashes, which is safe because messages are public. Coefficients come in ascending order. The x numerator's degree exceeds
/// its denominator's by one; the y degrees are equal.
/// </remarks>
internal sealed class SwuMap(Fp a, Fp b, Fp z, Fp[] xNumerator, Fp[] xDenominator, Fp[] yNumerator, Fp[] yDenominator)
{
    /// <summary>Maps u to the curve, but not necessarily into the subgroup.</summary>
    public void Map(in Fp u, out Point<Fp> point)
    {
        ToIsogenousCurve(u, out var numerator, out var denominator, out var y);

        Evaluate(xNumerator, numerator, denominator, out var xn);
        Evaluate(xDenominator, numerator, denominator, out var xd);
        Fp.Mul(xd, denominator, out xd);
        Evaluate(yNumerator, numerator, denominator, out var yn);
        Evaluate(yDenominator, numerator, denominator, out var yd);
        Fp.Mul(yn, y, out yn);

        // (xn / xd, yn / yd)
        Fp.Mul(xn, yd, out point.X);
        Fp.Mul(yn, xd, out point.Y);
        Fp.Mul(xd, yd, out point.Z);
    }

    private void ToIsogenousCurve(in Fp u, out Fp numerator, out Fp denominator, out Fp y)
    {
        Fp.Sqr(u, out var zu2);
        Fp.Mul(zu2, z, out zu2);
        Fp.Sqr(zu2, out var t);
        Fp.AddCarried(t, zu2, out t);                 // Z^2 u^4 + Z u^2
        Fp.Add(t, Fp.One, out numerator);
        Fp.Mul(numerator, b, out numerator);
        Fp.Neg(t, out denominator);
        Fp.Mul(Fp.IsZero(t) ? z : denominator, a, out denominator);

        // g(x) = (n^3 + A n d^2 + B d^3) / d^3
        Fp.Sqr(denominator, out var d2);
        Fp.Mul(d2, denominator, out var d3);
        Fp.Sqr(numerator, out var g);
        Fp.Mul(d2, a, out d2);
        Fp.Add(g, d2, out g);
        Fp.Mul(g, numerator, out g);
        Fp.Mul(d3, b, out var bd3);
        Fp.Add(g, bd3, out g);
        if (!Fp.TryRootOfRatio(g, d3, z, out y))
        {
            // x = Z u^2 n / d is the other candidate, and its y follows from the root that was found.
            Fp.Mul(numerator, zu2, out numerator);
            Fp.Mul(y, zu2, out y);
            Fp.Mul(y, u, out y);
        }

        if (Fp.IsOdd(u) != Fp.IsOdd(y))
            Fp.Neg(y, out y);
    }

    /// <summary>The sum of c_i n^i d^(degree - i).</summary>
    private static void Evaluate(Fp[] coefficients, in Fp n, in Fp d, out Fp r)
    {
        r = coefficients[^1];
        var power = d;
        for (var i = coefficients.Length - 2; i >= 0; i--)
        {
            Fp.Mul(r, n, out r);
            Fp.Mul(coefficients[i], power, out var term);
            Fp.AddCarried(r, term, out r);
            if (i > 0)
                Fp.Mul(power, d, out power);
        }
    }
}
