using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace HotStuff.Curves;

/// <summary>Four numbers modulo p = 2^255 - 19, one per SIMD lane, for AVX2.</summary>
/// <remarks>
/// Five signed 51-bit limbs, as integers in doubles. Sums and differences are exact and need no carry. A <em>reduced</em> number has limb
/// magnitudes of at most 2^50 + 2^14. Multiplication requires every limb product below 2^103, and returns reduced numbers.
/// </remarks>
[method: MethodImpl(MethodImplOptions.AggressiveInlining)]
[SkipLocalsInit]
internal readonly struct FieldQuad(
    Vector256<double> l0, Vector256<double> l1, Vector256<double> l2, Vector256<double> l3, Vector256<double> l4)
{
    // Adding 1.5 * 2^104 rounds to a multiple of 2^52, and leaves the quotient in the low mantissa bits.
    private const double HighBias = 1.5 * (1UL << 52) * (1UL << 52);

    // Adding 1.5 * 2^103 rounds to a multiple of 2^51.
    private const double RoundingBias = 1.5 * (1UL << 52) * (1UL << 51);

    // Adding 2^52 puts an integer from 0 to 2^52 into the mantissa bits.
    internal const double LimbBias = 1UL << 52;

    // Columns are below 2^60 in magnitude. Adding 2^60 makes them and their carries non-negative, and each carry 2^9 too large. The extra
    // half limb centres limbs on 0 and rounds the carries.
    private const long ColumnBias = (1L << 60) + (1L << 50);
    private const double CarryBias = 1UL << 9;

    // AVX2 cannot convert doubles to 64-bit integers. Adding 1.5 * 2^52 puts an integer of at most 2^51 in magnitude into the mantissa
    // bits.
    private const double LowBias = 1.5 * (1UL << 52);

    internal readonly Vector256<double> L0 = l0, L1 = l1, L2 = l2, L3 = l3, L4 = l4;

    public static bool IsSupported => Avx2.IsSupported && Fma.IsSupported;

    /// <summary>a * b lane by lane, reduced. r may alias a or b.</summary>
    /// <remarks>
    /// A limb product has at most 103 bits. Two fused multiply-adds give its high part and signed low part exactly (Emmart, Zheng and Weems
    /// 2018). Column k sums the low parts of a_i * b_j for i + j = k, and twice the high parts for i + j = k - 1, which weigh 2^52 instead
    /// of 2^51. Column k + 5 is added to column k, times 19. All parts are summed as integers, including their known biases
    /// (<see cref="Bias"/>). The total is below 2^60 in magnitude.
    /// </remarks>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void Mul(in FieldQuad a, in FieldQuad b, out FieldQuad r)
    {
        Product(a.L4, b.L4, out var l8, out var h8);
        var s9 = h8 + h8;

        Product(a.L3, b.L4, out var l7, out var h7);
        AddProduct(a.L4, b.L3, ref l7, ref h7);
        var s8 = l8 + h7 + h7;

        Product(a.L2, b.L4, out var l6, out var h6);
        AddProduct(a.L3, b.L3, ref l6, ref h6);
        AddProduct(a.L4, b.L2, ref l6, ref h6);
        var s7 = l7 + h6 + h6;

        Product(a.L1, b.L4, out var l5, out var h5);
        AddProduct(a.L2, b.L3, ref l5, ref h5);
        AddProduct(a.L3, b.L2, ref l5, ref h5);
        AddProduct(a.L4, b.L1, ref l5, ref h5);
        var s6 = l6 + h5 + h5;

        Product(a.L0, b.L4, out var l4, out var h4);
        AddProduct(a.L1, b.L3, ref l4, ref h4);
        AddProduct(a.L2, b.L2, ref l4, ref h4);
        AddProduct(a.L3, b.L1, ref l4, ref h4);
        AddProduct(a.L4, b.L0, ref l4, ref h4);
        var s5 = l5 + h4 + h4;

        Product(a.L0, b.L3, out var l3, out var h3);
        AddProduct(a.L1, b.L2, ref l3, ref h3);
        AddProduct(a.L2, b.L1, ref l3, ref h3);
        AddProduct(a.L3, b.L0, ref l3, ref h3);
        var r4 = l4 + h3 + h3 + Nineteen(s9) + Vector256.Create(Bias(4));

        Product(a.L0, b.L2, out var l2, out var h2);
        AddProduct(a.L1, b.L1, ref l2, ref h2);
        AddProduct(a.L2, b.L0, ref l2, ref h2);
        var r3 = l3 + h2 + h2 + Nineteen(s8) + Vector256.Create(Bias(3));

        Product(a.L0, b.L1, out var l1, out var h1);
        AddProduct(a.L1, b.L0, ref l1, ref h1);
        var r2 = l2 + h1 + h1 + Nineteen(s7) + Vector256.Create(Bias(2));

        Product(a.L0, b.L0, out var l0, out var h0);
        var r1 = l1 + h0 + h0 + Nineteen(s6) + Vector256.Create(Bias(1));
        var r0 = l0 + Nineteen(s5) + Vector256.Create(Bias(0));
        r = new FieldQuad(
            ToLimb(r0, Nineteen(r4 >>> 51), 19 * CarryBias),
            ToLimb(r1, r0 >>> 51, CarryBias),
            ToLimb(r2, r1 >>> 51, CarryBias),
            ToLimb(r3, r2 >>> 51, CarryBias),
            ToLimb(r4, r3 >>> 51, CarryBias));
    }

    /// <summary>Reduces limbs of at most 2^53 in magnitude.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static FieldQuad Carry(in FieldQuad a)
    {
        var bias = Vector256.Create(RoundingBias);
        var (c0, c1, c2, c3, c4) = (a.L0 + bias - bias, a.L1 + bias - bias, a.L2 + bias - bias, a.L3 + bias - bias, a.L4 + bias - bias);
        var scale = Vector256.Create(1.0 / (1UL << 51));
        return new FieldQuad(
            a.L0 - c0 + (c4 * (19 * scale)),
            a.L1 - c1 + (c0 * scale),
            a.L2 - c2 + (c1 * scale),
            a.L3 - c3 + (c2 * scale),
            a.L4 - c4 + (c3 * scale));
    }

    /// <summary>Converts one lane of a reduced number to a field element.</summary>
    public FieldElement ToElement(int lane)
    {
        // Adding 4p makes every limb non-negative.
        ulong Limb(Vector256<double> limbs, ulong ofP = FieldElement.Mask) => (4 * ofP) + (ulong)(long)limbs[lane];
        FieldElement.Normalize(new FieldElement(Limb(L0, FieldElement.P0), Limb(L1), Limb(L2), Limb(L3), Limb(L4)), out var r);
        return r;
    }

    /// <summary><see cref="ColumnBias"/> minus the accumulated biases of column <paramref name="k"/>, modulo 2^64.</summary>
    /// <remarks>
    /// Columns k - 1 and k + 4 bring k and 5 - k high parts, each twice. Columns k and k + 5 bring k + 1 and 4 - k low parts.
    /// </remarks>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static long Bias(int k) => unchecked(
        ColumnBias
        - (2 * (k + (19 * (5 - k))) * BitConverter.DoubleToInt64Bits(HighBias))
        - ((k + 1 + (19 * (4 - k))) * BitConverter.DoubleToInt64Bits(LowBias)));

    // Multiplies by 19 with a shift and additions, because AVX2 has no 64-bit integer multiplication.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<long> Nineteen(Vector256<long> v) => (v << 4) + v + v + v;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Product(Vector256<double> a, Vector256<double> b, out Vector256<long> low, out Vector256<long> high)
    {
        var bias = Vector256.Create(HighBias);
        var upper = Fma.MultiplyAdd(a, b, bias);
        high = upper.AsInt64();
        low = (Fma.MultiplyAdd(a, b, bias - upper) + Vector256.Create(LowBias)).AsInt64();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void AddProduct(Vector256<double> a, Vector256<double> b, ref Vector256<long> low, ref Vector256<long> high)
    {
        Product(a, b, out var l, out var h);
        low += l;
        high += h;
    }

    // The low 51 bits plus the incoming carry, minus both biases.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<double> ToLimb(Vector256<long> column, Vector256<long> carry, double carryBias)
    {
        var bits = (column & Vector256.Create((1L << 51) - 1)) | Vector256.Create(BitConverter.DoubleToInt64Bits(LimbBias));
        return (bits + carry).AsDouble() - Vector256.Create(LimbBias + (1UL << 50) + carryBias);
    }
}
