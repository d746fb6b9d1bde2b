using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>Precomputed Miller loop lines of a G2 point: about 17 KB per key.</summary>
/// <remarks>
/// The line through T with slope s, untwisted and multiplied by w^3, is (s x_T - y_T) - s x_P v + y_P v w at P. Dividing by y_P makes the
/// last coefficient 1, which shortens every product. The final exponentiation removes such factors. Affine slopes allow precomputing the G2
/// part.
/// </remarks>
[SkipLocalsInit]
internal sealed class PreparedG2
{
    // 63 doublings and 5 additions.
    private const int LineCount = 68;

    private readonly Line[] _lines;

    /// <summary>Records the lines from multiplying a point of order r by |x|.</summary>
    public PreparedG2(in Affine<Fp2> point) => _lines = Walk(point);

    /// <summary>The lines in Miller loop order.</summary>
    public ReadOnlySpan<Line> Lines => _lines;

    public static PreparedG2 Generator { get; } = new(G2.Generator);

    private static Line[] Walk(in Affine<Fp2> point)
    {
        var lines = new Line[LineCount];
        var t = point;
        var count = 0;
        for (var bit = 62; bit >= 0; bit--)
        {
            DoubleStep(ref t, out lines[count++]);
            if ((Curve.X >> bit & 1) != 0)
                AddStep(ref t, point, out lines[count++]);
        }

        return lines;
    }

    private static void DoubleStep(ref Affine<Fp2> t, out Line line)
    {
        // s = 3 x^2 / 2 y
        Fp2.Sqr(t.X, out var slope);
        Fp2.Times(slope, 3, out slope);
        Fp2.Add(t.Y, t.Y, out var divisor);
        Fp2.InvertPublic(divisor, out divisor);
        Fp2.Mul(slope, divisor, out slope);
        Step(ref t, t.X, slope, out line);
    }

    private static void AddStep(ref Affine<Fp2> t, in Affine<Fp2> point, out Line line)
    {
        // s = (y_T - y) / (x_T - x)
        Fp2.Sub(t.Y, point.Y, out var slope);
        Fp2.Sub(t.X, point.X, out var divisor);
        Fp2.InvertPublic(divisor, out divisor);
        Fp2.Mul(slope, divisor, out slope);
        Step(ref t, point.X, slope, out line);
    }

    private static void Step(ref Affine<Fp2> t, in Fp2 otherX, in Fp2 slope, out Line line)
    {
        Fp2.Mul(slope, t.X, out line.Constant);
        Fp2.Sub(line.Constant, t.Y, out line.Constant);
        Fp2.Neg(slope, out line.X);

        // x' = s^2 - x_T - x, y' = s (x_T - x') - y_T
        Fp2.Sqr(slope, out var x);
        Fp2.Add(t.X, otherX, out var sum);
        Fp2.Sub(x, sum, out x);
        Fp2.Times(x, 1, out x);
        Fp2.Sub(t.X, x, out var y);
        Fp2.Mul(slope, y, out y);
        Fp2.Sub(y, t.Y, out y);
        Fp2.Times(y, 1, out t.Y);
        t.X = x;
    }

    /// <summary>Line coefficients, to be multiplied by 1 / y_P and x_P / y_P.</summary>
    internal struct Line
    {
        internal Fp2 Constant, X;
    }
}
