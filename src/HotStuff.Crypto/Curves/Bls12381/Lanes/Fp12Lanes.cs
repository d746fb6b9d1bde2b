using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace HotStuff.Curves;

/// <summary>
/// An element of <see cref="Fp12"/> in SIMD form: lane i holds the coefficient of w^i, with w^6 = 1 + u. Lanes 6 and 7 are zero.
/// </summary>
[SkipLocalsInit]
internal struct Fp12Lanes
{
    internal const int Coefficients = 6;

    internal FpLanes C0, C1;

    public static void Write(in Fp12 a, out Fp12Lanes r)
    {
        r = default;
        Write(a.C0.C0, ref r, 0);
        Write(a.C1.C0, ref r, 1);
        Write(a.C0.C1, ref r, 2);
        Write(a.C1.C1, ref r, 3);
        Write(a.C0.C2, ref r, 4);
        Write(a.C1.C2, ref r, 5);
    }

    /// <summary>Converts from the SIMD form. The lanes must be reduced (<see cref="FpLanes"/>).</summary>
    public static void Read(ref Fp12Lanes a, out Fp12 r)
    {
        Read(ref a, 0, out r.C0.C0);
        Read(ref a, 1, out r.C1.C0);
        Read(ref a, 2, out r.C0.C1);
        Read(ref a, 3, out r.C1.C1);
        Read(ref a, 4, out r.C0.C2);
        Read(ref a, 5, out r.C1.C2);
    }

    /// <summary>r = a^(p^6): odd powers of w change their sign.</summary>
    public static void Conjugate(in Fp12Lanes a, out Fp12Lanes r)
    {
        Unsafe.SkipInit(out r);
        var signs = Vector512.Create(1.0, -1, 1, -1, 1, -1, 1, 1);
        for (var i = 0; i < FpLanes.Limbs; i++)
        {
            r.C0[i] = a.C0[i] * signs;
            r.C1[i] = a.C1[i] * signs;
        }
    }

    public static void ConjugateCoefficients(in Fp12Lanes a, out Fp12Lanes r)
    {
        r.C0 = a.C0;
        Unsafe.SkipInit(out r.C1);
        for (var i = 0; i < FpLanes.Limbs; i++)
            r.C1[i] = -a.C1[i];
    }

    internal static void Write(in Fp2 coefficient, ref Fp12Lanes r, int lane)
    {
        FpLanes.Write(coefficient.C0, ref r.C0, lane);
        FpLanes.Write(coefficient.C1, ref r.C1, lane);
    }

    private static void Read(ref Fp12Lanes a, int lane, out Fp2 coefficient)
    {
        FpLanes.Read(ref a.C0, lane, out coefficient.C0);
        FpLanes.Read(ref a.C1, lane, out coefficient.C1);
    }
}
