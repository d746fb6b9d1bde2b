using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace HotStuff.Curves;

/// <summary>Four numbers, one per SIMD lane, for AVX2. Limbs, bounds and method are those of <see cref="FieldLanes"/>.</summary>
/// <remarks>
/// Without AVX-512, <see cref="FieldLanes"/> takes eight times as long, since the compiler keeps the halves of its vectors in memory.
/// </remarks>
[method: MethodImpl(MethodImplOptions.AggressiveInlining)]
internal readonly struct FieldQuad(
    Vector256<double> l0, Vector256<double> l1, Vector256<double> l2, Vector256<double> l3, Vector256<double> l4)
{
    // AVX2 cannot convert doubles to 64-bit integers. Adding 1.5 * 2^52 puts an integer of at most 2^51 in magnitude into the mantissa
    // bits.
    private const double LowBias = 1.5 * (1UL << 52);

    internal readonly Vector256<double> L0 = l0, L1 = l1, L2 = l2, L3 = l3, L4 = l4;

    public static bool IsSupported => Avx2.IsSupported && Fma.IsSupported;

    /// <summary>a * b lane by lane, reduced. Low parts are summed as integers, as the high parts are. r may alias a or b.</summary>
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
            ToLimb(r0, Nineteen(r4 >>> 51), 19 * FieldLanes.CarryBias),
            ToLimb(r1, r0 >>> 51, FieldLanes.CarryBias),
            ToLimb(r2, r1 >>> 51, FieldLanes.CarryBias),
            ToLimb(r3, r2 >>> 51, FieldLanes.CarryBias),
            ToLimb(r4, r3 >>> 51, FieldLanes.CarryBias));
    }

    /// <summary>Reduces limbs of at most 2^53 in magnitude.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static FieldQuad Carry(in FieldQuad a)
    {
        var bias = Vector256.Create(FieldLanes.RoundingBias);
        var (c0, c1, c2, c3, c4) = (a.L0 + bias - bias, a.L1 + bias - bias, a.L2 + bias - bias, a.L3 + bias - bias, a.L4 + bias - bias);
        var scale = Vector256.Create(1.0 / (1UL << 51));
        return new FieldQuad(
            a.L0 - c0 + (c4 * (19 * scale)),
            a.L1 - c1 + (c0 * scale),
            a.L2 - c2 + (c1 * scale),
            a.L3 - c3 + (c2 * scale),
            a.L4 - c4 + (c3 * scale));
    }

    /// <summary>The bias of <see cref="FieldLanes"/>, minus those of the low parts in columns k and k + 5.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static long Bias(int k) => unchecked(FieldLanes.Bias(k) - ((k + 1 + (19 * (4 - k))) * BitConverter.DoubleToInt64Bits(LowBias)));

    // Multiplies by 19 with a shift and additions, because AVX2 has no 64-bit integer multiplication.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<long> Nineteen(Vector256<long> v) => (v << 4) + v + v + v;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Product(Vector256<double> a, Vector256<double> b, out Vector256<long> low, out Vector256<long> high)
    {
        var bias = Vector256.Create(FieldLanes.HighBias);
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

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<double> ToLimb(Vector256<long> column, Vector256<long> carry, double carryBias)
    {
        var bits = (column & Vector256.Create((1L << 51) - 1)) | Vector256.Create(BitConverter.DoubleToInt64Bits(FieldLanes.LimbBias));
        return (bits + carry).AsDouble() - Vector256.Create(FieldLanes.LimbBias + (1UL << 50) + carryBias);
    }
}
