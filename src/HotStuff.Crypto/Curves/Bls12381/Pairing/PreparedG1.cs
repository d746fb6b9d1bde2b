using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>
/// A G1 point as 1 / y and x / y, for Miller loops. Both are zero for infinity, which pairs to 1 because the final exponentiation removes
/// its lines.
/// </summary>
[SkipLocalsInit]
internal struct PreparedG1
{
    internal Fp OneOverY, XOverY;

    /// <summary>Prepares two points with one inversion.</summary>
    /// <exception cref="ArgumentException">A point is invalid, such as a default value.</exception>
    public static void Prepare(in Point<Fp> p, in Point<Fp> q, out PreparedG1 preparedP, out PreparedG1 preparedQ)
    {
        // Y is never zero: no point has order 2, and infinity has a nonzero Y.
        Fp.Mul(p.Y, q.Y, out var inverse);
        if (Fp.IsZero(inverse))
            throw new ArgumentException("a default value is not a valid point: both points would pair to 1 with everything");
        Fp.InvertPublic(inverse, out inverse);
        Fp.Mul(inverse, q.Y, out var inverseP);
        Fp.Mul(inverse, p.Y, out var inverseQ);
        Prepare(p, inverseP, out preparedP);
        Prepare(q, inverseQ, out preparedQ);
    }

    private static void Prepare(in Point<Fp> point, in Fp inverseOfY, out PreparedG1 prepared)
    {
        Fp.Mul(point.Z, inverseOfY, out prepared.OneOverY);
        Fp.Mul(point.X, inverseOfY, out prepared.XOverY);
    }
}
