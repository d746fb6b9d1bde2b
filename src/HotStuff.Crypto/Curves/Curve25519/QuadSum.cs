using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace HotStuff.Curves;

/// <summary>AVX2 accumulator. The <see cref="EdwardsPoint"/> formulas have two rounds of four independent products, one per lane.</summary>
/// <remarks>The point is reduced (<see cref="FieldQuad"/>). Comments give limb bounds in bits, ignoring a small excess.</remarks>
[SkipLocalsInit]
internal struct QuadSum : IPointSum
{
    // X, Y, T, Z.
    private FieldQuad _point;

    /// <summary>Starts at the neutral point.</summary>
    public QuadSum() => _point = new FieldQuad(Vector256.Create(0.0, 1, 0, 1), default, default, default, default);

    public static bool IsSupported => FieldQuad.IsSupported;

    public void Double()
    {
        // X, Y, X, Z times X, Y, Y, Z.
        FieldQuad.Mul(Permute(_point, 0b11_00_01_00), Permute(_point, 0b11_01_01_00), out var p);
        // E = 2 XY, H = -XX - YY, F = YY - XX - 2 ZZ, G = YY - XX: 52 bits, so they need a carry.
        Finish(FieldQuad.Carry(new FieldQuad(Combine(p.L0), Combine(p.L1), Combine(p.L2), Combine(p.L3), Combine(p.L4))));
    }

    public readonly void ToPoint(out EdwardsPoint r) =>
        r = new EdwardsPoint { X = _point.ToElement(0), Y = _point.ToElement(1), T = _point.ToElement(2), Z = _point.ToElement(3) };

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    [SkipLocalsInit]
    public void Add(ReadOnlySpan<ulong> entry, bool isNegative)
    {
        // Negation swaps Y - X with Y + X and negates T. A branch would be mispredicted half of the time.
        var sign = Vector256.Create(-(long)Unsafe.BitCast<bool, byte>(isNegative));
        var swap = Vector256.Create(0L, 2, 0, 2) ^ (sign & Vector256.Create(2L, 2, 0, 0));
        var factor = Vector256.Create(1.0, 1, 1, 0) ^ (sign & Vector256.Create(0, 0, long.MinValue, 0)).AsDouble();
        var right = new FieldQuad(
            Row(entry, 0, swap, factor) + Vector256.Create(0.0, 0, 0, 2),
            Row(entry, 1, swap, factor),
            Row(entry, 2, swap, factor),
            Row(entry, 3, swap, factor),
            Row(entry, 4, swap, factor));
        var p = new FieldQuad(Spread(_point.L0), Spread(_point.L1), Spread(_point.L2), Spread(_point.L3), Spread(_point.L4));
        // Y - X, Y + X, T, Z (51 bits) times the entry's Y - X, Y + X, 2d T, 2.
        FieldQuad.Mul(p, right, out p);
        // E = B - A, H = B + A, F = D - C, G = D + C: 51 bits.
        Finish(new FieldQuad(Cross(p.L0), Cross(p.L1), Cross(p.L2), Cross(p.L3), Cross(p.L4)));
    }

    // From E, H, F, G: X = E F, Y = H G, T = E H, Z = F G.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Finish(in FieldQuad sums) => FieldQuad.Mul(Permute(sums, 0b10_00_01_00), Permute(sums, 0b11_01_11_10), out _point);

    // Loads one row of an entry. The fourth word is the next row's first, or padding, and the factor makes it 0.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<double> Row(ReadOnlySpan<ulong> entry, int row, Vector256<long> swap, Vector256<double> factor)
    {
        var bias = Vector256.Create(FieldQuad.LimbBias);
        var words = Avx.PermuteVar(Vector256.Create(entry[(row * WindowTable.RowSize)..]).AsDouble(), swap);
        return ((words | bias) - bias) * factor;
    }

    // X, Y, T, Z to Y - X, X + Y, T, Z.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<double> Spread(Vector256<double> v) =>
        Fma.MultiplyAdd(v, Vector256.Create(-1.0, 1, 0, 0), Avx.Permute(v, 0b1001));

    // A, B, C, D to B - A, A + B, D - C, C + D.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<double> Cross(Vector256<double> v) =>
        Fma.MultiplyAdd(v, Vector256.Create(-1.0, 1, -1, 1), Avx.Permute(v, 0b0101));

    // A, B, C, D to C + C, B - A - 2B, B - A - 2D, B - A.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<double> Combine(Vector256<double> v) =>
        Avx2.Permute4x64(v, 0b01_01_01_10)
            + (Avx2.Permute4x64(v, 0b00_00_00_10) * Vector256.Create(1.0, -1, -1, -1))
            + (Avx2.Permute4x64(v, 0b11_11_01_11) * Vector256.Create(0.0, -2, -2, 0));

    // Bits 2i and 2i + 1 select the source of lane i.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static FieldQuad Permute(in FieldQuad a, [ConstantExpected] byte lanes) => new(
        Avx2.Permute4x64(a.L0, lanes),
        Avx2.Permute4x64(a.L1, lanes),
        Avx2.Permute4x64(a.L2, lanes),
        Avx2.Permute4x64(a.L3, lanes),
        Avx2.Permute4x64(a.L4, lanes));
}
