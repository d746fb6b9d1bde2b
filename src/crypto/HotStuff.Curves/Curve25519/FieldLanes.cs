using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace HotStuff.Curves;

/// <summary>Eight numbers modulo p = 2^255 - 19, one per SIMD lane, for AVX-512.</summary>
/// <remarks>
/// Five signed 51-bit limbs, as integers in doubles. Sums and differences are exact and need no carry. A <em>reduced</em> number has limb
/// magnitudes of at most 2^50 + 2^14. Multiplication requires every limb product below 2^103, and returns reduced numbers.
/// </remarks>
internal readonly struct FieldLanes
{
    // Adding 1.5 * 2^104 rounds to a multiple of 2^52, and leaves the quotient in the low mantissa bits.
    internal const double HighBias = 1.5 * (1UL << 52) * (1UL << 52);

    // Adding 1.5 * 2^103 rounds to a multiple of 2^51.
    internal const double RoundingBias = 1.5 * (1UL << 52) * (1UL << 51);

    // Adding 2^52 puts an integer from 0 to 2^52 into the mantissa bits.
    internal const double LimbBias = 1UL << 52;

    // Columns are below 2^60 in magnitude. Adding 2^60 makes them and their carries non-negative, and each carry 2^9 too large. The extra
    // half limb centres limbs on 0 and rounds the carries.
    private const long ColumnBias = (1L << 60) + (1L << 50);
    internal const double CarryBias = 1UL << 9;

    internal readonly Vector512<double> L0, L1, L2, L3, L4;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal FieldLanes(Vector512<double> l0, Vector512<double> l1, Vector512<double> l2, Vector512<double> l3, Vector512<double> l4)
    {
        L0 = l0;
        L1 = l1;
        L2 = l2;
        L3 = l3;
        L4 = l4;
    }

    public static bool IsSupported => Avx512DQ.IsSupported;

    /// <summary>a * b lane by lane, reduced.</summary>
    /// <remarks>
    /// A limb product has at most 103 bits. Two fused multiply-adds give its high part and signed low part exactly (Emmart, Zheng and Weems
    /// 2018). Column k sums the low parts of a_i * b_j for i + j = k, and twice the high parts for i + j = k - 1, which weigh 2^52 instead
    /// of 2^51. Column k + 5 is added to column k, times 19. Up to four low parts, each at most 2^51, are summed as doubles. High parts are
    /// summed as integers, including their known biases (<see cref="Bias"/>). The total is below 2^60 in magnitude.
    /// </remarks>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void Mul(in FieldLanes a, in FieldLanes b, out FieldLanes r)
    {
        var (a0, a1, a2, a3, a4) = (a.L0, a.L1, a.L2, a.L3, a.L4);
        var (b0, b1, b2, b3, b4) = (b.L0, b.L1, b.L2, b.L3, b.L4);
        var nineteen = Vector512.Create(19L);

        Product(a4, b4, out var l8, out var h8);
        var s9 = h8 + h8;
        var c8 = Whole(l8);

        Product(a3, b4, out var l7, out var h7);
        AddProduct(a4, b3, ref l7, ref h7);
        var s8 = c8 + h7 + h7;
        var c7 = Whole(l7);

        Product(a2, b4, out var l6, out var h6);
        AddProduct(a3, b3, ref l6, ref h6);
        AddProduct(a4, b2, ref l6, ref h6);
        var s7 = c7 + h6 + h6;
        var c6 = Whole(l6);

        Product(a1, b4, out var l5, out var h5);
        AddProduct(a2, b3, ref l5, ref h5);
        AddProduct(a3, b2, ref l5, ref h5);
        AddProduct(a4, b1, ref l5, ref h5);
        var s6 = c6 + h5 + h5;
        var c5 = Whole(l5);

        Product(a0, b4, out var l4, out var h4);
        AddProduct(a1, b3, ref l4, ref h4);
        AddProduct(a2, b2, ref l4, ref h4);
        AddProduct(a3, b1, ref l4, ref h4);
        Product(a4, b0, out var m4, out var g4);
        h4 += g4;
        var s5 = c5 + h4 + h4;
        var c4 = Whole(l4) + Whole(m4);

        Product(a0, b3, out var l3, out var h3);
        AddProduct(a1, b2, ref l3, ref h3);
        AddProduct(a2, b1, ref l3, ref h3);
        AddProduct(a3, b0, ref l3, ref h3);
        var s4 = c4 + h3 + h3;
        var c3 = Whole(l3);
        var r4 = s4 + (nineteen * s9) + Vector512.Create(Bias(4));

        Product(a0, b2, out var l2, out var h2);
        AddProduct(a1, b1, ref l2, ref h2);
        AddProduct(a2, b0, ref l2, ref h2);
        var s3 = c3 + h2 + h2;
        var c2 = Whole(l2);
        var r3 = s3 + (nineteen * s8) + Vector512.Create(Bias(3));

        Product(a0, b1, out var l1, out var h1);
        AddProduct(a1, b0, ref l1, ref h1);
        var s2 = c2 + h1 + h1;
        var c1 = Whole(l1);
        var r2 = s2 + (nineteen * s7) + Vector512.Create(Bias(2));

        Product(a0, b0, out var l0, out var h0);
        var s1 = c1 + h0 + h0;
        var c0 = Whole(l0);
        var r1 = s1 + (nineteen * s6) + Vector512.Create(Bias(1));
        var r0 = c0 + (nineteen * s5) + Vector512.Create(Bias(0));
        r = new FieldLanes(
            ToLimb(r0, nineteen * (r4 >>> 51), 19 * CarryBias),
            ToLimb(r1, r0 >>> 51, CarryBias),
            ToLimb(r2, r1 >>> 51, CarryBias),
            ToLimb(r3, r2 >>> 51, CarryBias),
            ToLimb(r4, r3 >>> 51, CarryBias));
    }

    /// <summary>Reduces limbs of at most 2^53 in magnitude.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static FieldLanes Carry(FieldLanes a)
    {
        var bias = Vector512.Create(RoundingBias);
        var (c0, c1, c2, c3, c4) = (a.L0 + bias - bias, a.L1 + bias - bias, a.L2 + bias - bias, a.L3 + bias - bias, a.L4 + bias - bias);
        var scale = Vector512.Create(1.0 / (1UL << 51));
        return new FieldLanes(
            a.L0 - c0 + (c4 * (19 * scale)),
            a.L1 - c1 + (c0 * scale),
            a.L2 - c2 + (c1 * scale),
            a.L3 - c3 + (c2 * scale),
            a.L4 - c4 + (c3 * scale));
    }

    /// <summary>Converts the reduced limbs of one lane to a field element.</summary>
    public static FieldElement ToElement(double l0, double l1, double l2, double l3, double l4)
    {
        // Adding 4p makes every limb non-negative.
        static ulong Limb(double limb, ulong ofP = FieldElement.Mask) => (4 * ofP) + (ulong)(long)limb;
        FieldElement.Normalize(new FieldElement(Limb(l0, FieldElement.P0), Limb(l1), Limb(l2), Limb(l3), Limb(l4)), out var r);
        return r;
    }

    /// <summary><see cref="ColumnBias"/> minus the accumulated biases of column <paramref name="k"/>, modulo 2^64.</summary>
    /// <remarks>Columns k - 1 and k + 4 have k and 5 - k products, and each product brings two biases.</remarks>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static long Bias(int k) => unchecked(ColumnBias - (2 * (k + (19 * (5 - k))) * BitConverter.DoubleToInt64Bits(HighBias)));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Product(Vector512<double> a, Vector512<double> b, out Vector512<double> low, out Vector512<long> high)
    {
        var bias = Vector512.Create(HighBias);
        var upper = Vector512.FusedMultiplyAdd(a, b, bias);
        high = upper.AsInt64();
        low = Vector512.FusedMultiplyAdd(a, b, bias - upper);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void AddProduct(Vector512<double> a, Vector512<double> b, ref Vector512<double> low, ref Vector512<long> high)
    {
        Product(a, b, out var l, out var h);
        low += l;
        high += h;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<long> Whole(Vector512<double> v) => Avx512DQ.ConvertToVector512Int64(v);

    /// <summary>The low 51 bits plus the incoming carry, minus both biases.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<double> ToLimb(Vector512<long> column, Vector512<long> carry, double carryBias)
    {
        var bits = (column & Vector512.Create((1L << 51) - 1)) | Vector512.Create(BitConverter.DoubleToInt64Bits(LimbBias));
        return (bits + carry).AsDouble() - Vector512.Create(LimbBias + (1UL << 50) + carryBias);
    }
}
