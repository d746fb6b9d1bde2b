using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace HotStuff.Curves;

/// <summary>Unreduced sums of <see cref="FpLanes"/> products, which share one reduction.</summary>
/// <remarks>Sixteen 48-bit columns in signed 64-bit integers, so sums and differences need no carry.</remarks>
[InlineArray(Columns)]
[SkipLocalsInit]
internal struct FpLanesWide
{
    internal const int Columns = 16;

    private const long HalfLimb = 1L << (FpLanes.LimbBits - 1);

    // Adding 1.5 * 2^100 rounds to a multiple of 2^48, and leaves the quotient in the low mantissa bits.
    private const double HighBias = 1.5 * (1UL << 52) * (1UL << FpLanes.LimbBits);

    // Adding 1.5 * 2^52 rounds to an integer, and leaves it in the low mantissa bits.
    private const double LowBias = 1.5 * (1UL << 52);

    private Vector512<long> _column;

    /// <summary>The limbs of 2^(48 k) modulo p for k from 8 to 15, each between -p/2 and p/2, and those of -p.</summary>
    internal static ReadOnlySpan<double> Remainders =>
    [
        218450, 20581483461642, 108399828664333, -8693991711466, 14080996623494, 104501916078935, -2228804160799, -4444001812223,
        -95752036325770, 50631170214061, -10224182328852, 111359455394722, 34947681013714, 84224680186914, -36373910241866, 7796351457687,
        -104725692003247, 123594350339784, 122581201340896, 15019302666117, -42038202014707, 76089098751822, 61692250287012,
        -6293425394929,
        -98769386845142, 24904871371019, 131522651213025, -101683024684941, 127973470620964, -18607527013846, -111661662041433,
        12969648629376,
        47829754999356, -71694367333333, 87951001407903, 63175997098746, 105736380699217, 82458329119272, 56820873356963, -3654504545153,
        -40096793912013, 29819831761339, 39794450289290, 58661591696157, -78703900322481, -90657735959499, 128729517985796, 13606455321071,
        -82237449074656, -122248314819217, 6101090691184, -39305984958242, -120062897119420, -614591994983, 115911878623871, 9933935849276,
        -55878489758710, 106240344229288, 86080478309475, 87141644346282, 19954487463545, 104524760683803, -112296635992730, 888870848082,
        21845, 86500641359361, 10839982866433, -113459389855409, -83034393350847, -73992301405303, 27924617254986, -28591897852288,
    ];

    /// <summary>The signed remainders of 2^(48 k), divided by p, for k from 7 to 15.</summary>
    internal static ReadOnlySpan<double> Quotients =>
    [
        3.49749430823453e-14,
        -0.15542871044033904, 0.2726769484825581, -0.22011219498062057, 0.4536127226104294,
        -0.1278160884608913, 0.4758850004069485, 0.34743884091211197, 0.031088207319209988,
    ];

    /// <summary>r = start + left * right in each lane. r may alias start.</summary>
    /// <remarks>
    /// Column k sums all a_i * b_j with i + j = k. One fused multiply-add accumulates a product's upper bits. A second yields the exact
    /// rounding error, at most 2^47 (after Emmart, Zheng and Weems, 2018). A column's upper bits must stay below 2^99 in magnitude, so the
    /// factors' bounds multiply to at most 4. Bound m means limbs at most m times those of a reduced number.
    /// </remarks>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void AddProduct(in FpLanesWide start, LaneFactor left, LaneFactor right, out FpLanesWide r)
    {
        Unsafe.SkipInit(out r);
        var choice = right.Choice;
        var (b0, b1, b2, b3) = (right.Limb(0, choice), right.Limb(1, choice), right.Limb(2, choice), right.Limb(3, choice));
        var (b4, b5, b6, b7) = (right.Limb(4, choice), right.Limb(5, choice), right.Limb(6, choice), right.Limb(7, choice));

        // Permute each limb one row ahead of its use, because a permutation takes as long as several products.
        choice = left.Choice;
        var a0 = left.Limb(0, choice);
        var a1 = left.Limb(1, choice);
        Product(a0, b0, out var l0, out var h0); Product(a0, b1, out var l1, out var h1); Product(a0, b2, out var l2, out var h2);
        Product(a0, b3, out var l3, out var h3); Product(a0, b4, out var l4, out var h4); Product(a0, b5, out var l5, out var h5);
        Product(a0, b6, out var l6, out var h6); Product(a0, b7, out var l7, out var h7);
        r[0] = start[0] + Whole(l0);

        var a2 = left.Limb(2, choice);
        Accumulate(a1, b0, ref l1, ref h1); Accumulate(a1, b1, ref l2, ref h2); Accumulate(a1, b2, ref l3, ref h3);
        Accumulate(a1, b3, ref l4, ref h4); Accumulate(a1, b4, ref l5, ref h5); Accumulate(a1, b5, ref l6, ref h6);
        Accumulate(a1, b6, ref l7, ref h7); Product(a1, b7, out var l8, out var h8);
        r[1] = start[1] + Whole(l1) + High(h0);

        var a3 = left.Limb(3, choice);
        Accumulate(a2, b0, ref l2, ref h2); Accumulate(a2, b1, ref l3, ref h3); Accumulate(a2, b2, ref l4, ref h4);
        Accumulate(a2, b3, ref l5, ref h5); Accumulate(a2, b4, ref l6, ref h6); Accumulate(a2, b5, ref l7, ref h7);
        Accumulate(a2, b6, ref l8, ref h8); Product(a2, b7, out var l9, out var h9);
        r[2] = start[2] + Whole(l2) + High(h1);

        var a4 = left.Limb(4, choice);
        Accumulate(a3, b0, ref l3, ref h3); Accumulate(a3, b1, ref l4, ref h4); Accumulate(a3, b2, ref l5, ref h5);
        Accumulate(a3, b3, ref l6, ref h6); Accumulate(a3, b4, ref l7, ref h7); Accumulate(a3, b5, ref l8, ref h8);
        Accumulate(a3, b6, ref l9, ref h9); Product(a3, b7, out var l10, out var h10);
        r[3] = start[3] + Whole(l3) + High(h2);

        var a5 = left.Limb(5, choice);
        Accumulate(a4, b0, ref l4, ref h4); Accumulate(a4, b1, ref l5, ref h5); Accumulate(a4, b2, ref l6, ref h6);
        Accumulate(a4, b3, ref l7, ref h7); Accumulate(a4, b4, ref l8, ref h8); Accumulate(a4, b5, ref l9, ref h9);
        Accumulate(a4, b6, ref l10, ref h10); Product(a4, b7, out var l11, out var h11);
        r[4] = start[4] + Whole(l4) + High(h3);

        var a6 = left.Limb(6, choice);
        Accumulate(a5, b0, ref l5, ref h5); Accumulate(a5, b1, ref l6, ref h6); Accumulate(a5, b2, ref l7, ref h7);
        Accumulate(a5, b3, ref l8, ref h8); Accumulate(a5, b4, ref l9, ref h9); Accumulate(a5, b5, ref l10, ref h10);
        Accumulate(a5, b6, ref l11, ref h11); Product(a5, b7, out var l12, out var h12);
        r[5] = start[5] + Whole(l5) + High(h4);

        var a7 = left.Limb(7, choice);
        Accumulate(a6, b0, ref l6, ref h6); Accumulate(a6, b1, ref l7, ref h7); Accumulate(a6, b2, ref l8, ref h8);
        Accumulate(a6, b3, ref l9, ref h9); Accumulate(a6, b4, ref l10, ref h10); Accumulate(a6, b5, ref l11, ref h11);
        Accumulate(a6, b6, ref l12, ref h12); Product(a6, b7, out var l13, out var h13);
        r[6] = start[6] + Whole(l6) + High(h5);

        Accumulate(a7, b0, ref l7, ref h7); Accumulate(a7, b1, ref l8, ref h8); Accumulate(a7, b2, ref l9, ref h9);
        Accumulate(a7, b3, ref l10, ref h10); Accumulate(a7, b4, ref l11, ref h11); Accumulate(a7, b5, ref l12, ref h12);
        Accumulate(a7, b6, ref l13, ref h13); Product(a7, b7, out var l14, out var h14);
        r[7] = start[7] + Whole(l7) + High(h6);

        r[8] = start[8] + Whole(l8) + High(h7);
        r[9] = start[9] + Whole(l9) + High(h8);
        r[10] = start[10] + Whole(l10) + High(h9);
        r[11] = start[11] + Whole(l11) + High(h10);
        r[12] = start[12] + Whole(l12) + High(h11);
        r[13] = start[13] + Whole(l13) + High(h12);
        r[14] = start[14] + Whole(l14) + High(h13);
        r[15] = start[15] + High(h14);
    }

    /// <summary>
    /// Computes a - b - c modulo p, reduced; b is subtracted only in the lanes that the mask selects. The difference must be at most 32
    /// p^2, with columns of at most 2^60.
    /// </summary>
    /// <remarks>
    /// Columns 8 to 15, carried to limbs, are multiplied by the remainders of their weights modulo p. That leaves less than 2^50 p. Its
    /// quotient by p follows from the same limbs, with an error below 0.3. So no product has to wait for another.
    /// </remarks>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void Reduce(in FpLanesWide a, in FpLanesWide b, in long mask, in FpLanesWide c, out FpLanes r)
    {
        Unsafe.SkipInit(out r);
        var lanes = Vector512.LoadUnsafe(in mask);
        var half = Vector512.Create(HalfLimb);
        var c8 = a[8] - (b[8] & lanes) - c[8] + half;
        var c9 = a[9] - (b[9] & lanes) - c[9] + half;
        var c10 = a[10] - (b[10] & lanes) - c[10] + half;
        var c11 = a[11] - (b[11] & lanes) - c[11] + half;
        var c12 = a[12] - (b[12] & lanes) - c[12] + half;
        var c13 = a[13] - (b[13] & lanes) - c[13] + half;
        var c14 = a[14] - (b[14] & lanes) - c[14] + half;
        var t8 = ToLimb(c8, Vector512<long>.Zero);
        var t9 = ToLimb(c9, c8 >> FpLanes.LimbBits);
        var t10 = ToLimb(c10, c9 >> FpLanes.LimbBits);
        var t11 = ToLimb(c11, c10 >> FpLanes.LimbBits);
        var t12 = ToLimb(c12, c11 >> FpLanes.LimbBits);
        var t13 = ToLimb(c13, c12 >> FpLanes.LimbBits);
        var t14 = ToLimb(c14, c13 >> FpLanes.LimbBits);
        var t15 = Vector512.ConvertToDouble(a[15] - (b[15] & lanes) - c[15] + (c14 >> FpLanes.LimbBits));

        var c7 = a[7] - (b[7] & lanes) - c[7];
        var quotient = Vector512.ConvertToDouble(c7) * Quotient(7);
        quotient = Vector512.FusedMultiplyAdd(t8, Quotient(8), quotient);
        quotient = Vector512.FusedMultiplyAdd(t9, Quotient(9), quotient);
        quotient = Vector512.FusedMultiplyAdd(t10, Quotient(10), quotient);
        quotient = Vector512.FusedMultiplyAdd(t11, Quotient(11), quotient);
        quotient = Vector512.FusedMultiplyAdd(t12, Quotient(12), quotient);
        quotient = Vector512.FusedMultiplyAdd(t13, Quotient(13), quotient);
        quotient = Vector512.FusedMultiplyAdd(t14, Quotient(14), quotient);
        quotient = Vector512.FusedMultiplyAdd(t15, Quotient(15), quotient);
        quotient = quotient + Vector512.Create(LowBias) - Vector512.Create(LowBias);

        Product(t8, Remainder(0), out var l0, out var h0); Product(t8, Remainder(1), out var l1, out var h1);
        Product(t8, Remainder(2), out var l2, out var h2); Product(t8, Remainder(3), out var l3, out var h3);
        Product(t8, Remainder(4), out var l4, out var h4); Product(t8, Remainder(5), out var l5, out var h5);
        Product(t8, Remainder(6), out var l6, out var h6); Product(t8, Remainder(7), out var l7, out var h7);

        Accumulate(t9, Remainder(8), ref l0, ref h0); Accumulate(t9, Remainder(9), ref l1, ref h1);
        Accumulate(t9, Remainder(10), ref l2, ref h2); Accumulate(t9, Remainder(11), ref l3, ref h3);
        Accumulate(t9, Remainder(12), ref l4, ref h4); Accumulate(t9, Remainder(13), ref l5, ref h5);
        Accumulate(t9, Remainder(14), ref l6, ref h6); Accumulate(t9, Remainder(15), ref l7, ref h7);

        Accumulate(t10, Remainder(16), ref l0, ref h0); Accumulate(t10, Remainder(17), ref l1, ref h1);
        Accumulate(t10, Remainder(18), ref l2, ref h2); Accumulate(t10, Remainder(19), ref l3, ref h3);
        Accumulate(t10, Remainder(20), ref l4, ref h4); Accumulate(t10, Remainder(21), ref l5, ref h5);
        Accumulate(t10, Remainder(22), ref l6, ref h6); Accumulate(t10, Remainder(23), ref l7, ref h7);

        Accumulate(t11, Remainder(24), ref l0, ref h0); Accumulate(t11, Remainder(25), ref l1, ref h1);
        Accumulate(t11, Remainder(26), ref l2, ref h2); Accumulate(t11, Remainder(27), ref l3, ref h3);
        Accumulate(t11, Remainder(28), ref l4, ref h4); Accumulate(t11, Remainder(29), ref l5, ref h5);
        Accumulate(t11, Remainder(30), ref l6, ref h6); Accumulate(t11, Remainder(31), ref l7, ref h7);

        Accumulate(t12, Remainder(32), ref l0, ref h0); Accumulate(t12, Remainder(33), ref l1, ref h1);
        Accumulate(t12, Remainder(34), ref l2, ref h2); Accumulate(t12, Remainder(35), ref l3, ref h3);
        Accumulate(t12, Remainder(36), ref l4, ref h4); Accumulate(t12, Remainder(37), ref l5, ref h5);
        Accumulate(t12, Remainder(38), ref l6, ref h6); Accumulate(t12, Remainder(39), ref l7, ref h7);

        Accumulate(t13, Remainder(40), ref l0, ref h0); Accumulate(t13, Remainder(41), ref l1, ref h1);
        Accumulate(t13, Remainder(42), ref l2, ref h2); Accumulate(t13, Remainder(43), ref l3, ref h3);
        Accumulate(t13, Remainder(44), ref l4, ref h4); Accumulate(t13, Remainder(45), ref l5, ref h5);
        Accumulate(t13, Remainder(46), ref l6, ref h6); Accumulate(t13, Remainder(47), ref l7, ref h7);

        Accumulate(t14, Remainder(48), ref l0, ref h0); Accumulate(t14, Remainder(49), ref l1, ref h1);
        Accumulate(t14, Remainder(50), ref l2, ref h2); Accumulate(t14, Remainder(51), ref l3, ref h3);
        Accumulate(t14, Remainder(52), ref l4, ref h4); Accumulate(t14, Remainder(53), ref l5, ref h5);
        Accumulate(t14, Remainder(54), ref l6, ref h6); Accumulate(t14, Remainder(55), ref l7, ref h7);

        Accumulate(t15, Remainder(56), ref l0, ref h0); Accumulate(t15, Remainder(57), ref l1, ref h1);
        Accumulate(t15, Remainder(58), ref l2, ref h2); Accumulate(t15, Remainder(59), ref l3, ref h3);
        Accumulate(t15, Remainder(60), ref l4, ref h4); Accumulate(t15, Remainder(61), ref l5, ref h5);
        Accumulate(t15, Remainder(62), ref l6, ref h6); Accumulate(t15, Remainder(63), ref l7, ref h7);

        Accumulate(quotient, Remainder(64), ref l0, ref h0); Accumulate(quotient, Remainder(65), ref l1, ref h1);
        Accumulate(quotient, Remainder(66), ref l2, ref h2); Accumulate(quotient, Remainder(67), ref l3, ref h3);
        Accumulate(quotient, Remainder(68), ref l4, ref h4); Accumulate(quotient, Remainder(69), ref l5, ref h5);
        Accumulate(quotient, Remainder(70), ref l6, ref h6); Accumulate(quotient, Remainder(71), ref l7, ref h7);

        var r0 = a[0] - (b[0] & lanes) - c[0] + Whole(l0) + half;
        var r1 = a[1] - (b[1] & lanes) - c[1] + Whole(l1) + High(h0) + half;
        var r2 = a[2] - (b[2] & lanes) - c[2] + Whole(l2) + High(h1) + half;
        var r3 = a[3] - (b[3] & lanes) - c[3] + Whole(l3) + High(h2) + half;
        var r4 = a[4] - (b[4] & lanes) - c[4] + Whole(l4) + High(h3) + half;
        var r5 = a[5] - (b[5] & lanes) - c[5] + Whole(l5) + High(h4) + half;
        var r6 = a[6] - (b[6] & lanes) - c[6] + Whole(l6) + High(h5) + half;

        // The number is now below p, so its top limb is small and any overflow here cancels.
        var r7 = c7 + Whole(l7) + High(h6) + (High(h7) << FpLanes.LimbBits) + (r6 >> FpLanes.LimbBits);
        r[0] = ToLimb(r0, Vector512<long>.Zero);
        r[1] = ToLimb(r1, r0 >> FpLanes.LimbBits);
        r[2] = ToLimb(r2, r1 >> FpLanes.LimbBits);
        r[3] = ToLimb(r3, r2 >> FpLanes.LimbBits);
        r[4] = ToLimb(r4, r3 >> FpLanes.LimbBits);
        r[5] = ToLimb(r5, r4 >> FpLanes.LimbBits);
        r[6] = ToLimb(r6, r5 >> FpLanes.LimbBits);
        r[7] = Vector512.ConvertToDouble(r7);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<double> Remainder(int index) =>
        Vector512.Create(Unsafe.Add(ref MemoryMarshal.GetReference(Remainders), index));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<double> Quotient(int column) =>
        Vector512.Create(Unsafe.Add(ref MemoryMarshal.GetReference(Quotients), column - 7));

    /// <summary>The low 48 bits plus the incoming carry, minus the half-limb bias.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<double> ToLimb(Vector512<long> column, Vector512<long> carry)
    {
        var bits = (column & Vector512.Create((1L << FpLanes.LimbBits) - 1)) | Vector512.Create(BitConverter.DoubleToInt64Bits(LowBias));
        return (bits + carry).AsDouble() - Vector512.Create(LowBias + HalfLimb);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Product(Vector512<double> a, Vector512<double> b, out Vector512<double> low, out Vector512<double> high)
    {
        var bias = Vector512.Create(HighBias);
        high = Vector512.FusedMultiplyAdd(a, b, bias);
        low = Vector512.FusedMultiplyAdd(a, b, bias - high);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Accumulate(Vector512<double> a, Vector512<double> b, ref Vector512<double> low, ref Vector512<double> high)
    {
        var upper = Vector512.FusedMultiplyAdd(a, b, high);
        low += Vector512.FusedMultiplyAdd(a, b, high - upper);
        high = upper;
    }

    /// <summary>Converts integral doubles to integers.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static Vector512<long> Whole(Vector512<double> v) => Avx512DQ.ConvertToVector512Int64(v);

    /// <summary>Extracts the upper bits for the next column by subtracting the bias's bit pattern.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<long> High(Vector512<double> v) => v.AsInt64() - Vector512.Create(HighBias).AsInt64();
}
