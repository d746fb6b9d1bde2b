using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace HotStuff.Curves;

/// <summary>
/// AVX-512 accumulator, several times as fast as <see cref="PlainSum"/>. It keeps two partial sums in four lanes each, since the
/// <see cref="EdwardsPoint"/> formulas have two rounds of four independent products.
/// </summary>
/// <remarks>
/// Lanes hold X, Y, T, Z of both sums, reduced (<see cref="FieldLanes"/>). Comments give limb bounds in bits, ignoring a small excess.
/// </remarks>
internal readonly struct LaneSum : IPointSum
{
    private const int LaneDoubles = 40;
    private const int MemorySize = 3 * LaneDoubles;

    // Cache-aligned sums and factors. On the stack they could straddle cache lines and would be zeroed on every call, which takes 20% more
    // time.
    [ThreadStatic]
    private static double[]? s_memory;

    [ThreadStatic]
    private static int s_start;

    private readonly double[] _memory;
    private readonly int _start;

    /// <summary>Starts at the neutral point. Each thread can use only one sum at a time.</summary>
    public LaneSum()
    {
        _memory = s_memory ??= CacheLines.Allocate<double>(MemorySize, out s_start);
        _start = s_start;
        var zero = Vector512<double>.Zero;
        Memory[0] = new FieldLanes(Vector512.Create(0.0, 1, 0, 1, 0, 1, 0, 1), zero, zero, zero, zero);
    }

    public static bool IsSupported => FieldLanes.IsSupported;

    private Span<FieldLanes> Memory => MemoryMarshal.Cast<double, FieldLanes>(_memory.AsSpan(_start, MemorySize));

    /// <inheritdoc/>
    public void Add(ReadOnlySpan<ulong> first, bool firstIsNegative, ReadOnlySpan<ulong> second, bool secondIsNegative)
    {
        var memory = Memory;
        ref var point = ref memory[0];
        ref var left = ref memory[1];
        ref var right = ref memory[2];

        // Y - X, Y + X, T, Z (51 bits) times the entry's Y - X, Y + X, 2d T, 2.
        var sign = Vector512.Create(Vector256.Create(firstIsNegative ? -1L : 0), Vector256.Create(secondIsNegative ? -1L : 0));
        var swap = Vector512.Create(0L, 1, 2, 3, 4, 5, 6, 7) ^ (sign & Vector512.Create(1L, 1, 0, 0, 1, 1, 0, 0));
        right = new FieldLanes(
            Row(first, second, 0, swap, sign) + Vector512.Create(0.0, 0, 0, 2, 0, 0, 0, 2),
            Row(first, second, 1, swap, sign),
            Row(first, second, 2, swap, sign),
            Row(first, second, 3, swap, sign),
            Row(first, second, 4, swap, sign));
        left = new FieldLanes(Spread(point.L0), Spread(point.L1), Spread(point.L2), Spread(point.L3), Spread(point.L4));
        FieldLanes.Mul(left, right, out left);

        // E = B - A, H = B + A, F = D - C, G = D + C: 51 bits.
        Finish(
            new FieldLanes(Cross(left.L0), Cross(left.L1), Cross(left.L2), Cross(left.L3), Cross(left.L4)), ref left, ref right, out point);
    }

    /// <inheritdoc/>
    public void Double()
    {
        var memory = Memory;
        ref var point = ref memory[0];
        ref var left = ref memory[1];
        ref var right = ref memory[2];

        // X, Y, X, Z times X, Y, Y, Z.
        left = new FieldLanes(
            Permute(point.L0, 0b11_00_01_00), Permute(point.L1, 0b11_00_01_00),
            Permute(point.L2, 0b11_00_01_00), Permute(point.L3, 0b11_00_01_00),
            Permute(point.L4, 0b11_00_01_00));
        right = new FieldLanes(
            Permute(point.L0, 0b11_01_01_00), Permute(point.L1, 0b11_01_01_00),
            Permute(point.L2, 0b11_01_01_00), Permute(point.L3, 0b11_01_01_00),
            Permute(point.L4, 0b11_01_01_00));
        FieldLanes.Mul(left, right, out left);

        // E = 2 XY, H = -XX - YY, F = YY - XX - 2 ZZ, G = YY - XX: 52 bits, so they need a carry.
        Finish(
            FieldLanes.Carry(new FieldLanes(Combine(left.L0), Combine(left.L1), Combine(left.L2), Combine(left.L3), Combine(left.L4))),
            ref left, ref right, out point);
    }

    /// <inheritdoc/>
    public void ToPoint(out EdwardsPoint r)
    {
        ref readonly var both = ref Memory[0];
        EdwardsPoint.Add(Point(both, 0), Point(both, 4), out r);
    }

    // From E, H, F, G: X = E F, Y = H G, T = E H, Z = F G.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Finish(FieldLanes sums, ref FieldLanes left, ref FieldLanes right, out FieldLanes point)
    {
        left = new FieldLanes(
            Permute(sums.L0, 0b10_00_01_00), Permute(sums.L1, 0b10_00_01_00),
            Permute(sums.L2, 0b10_00_01_00), Permute(sums.L3, 0b10_00_01_00),
            Permute(sums.L4, 0b10_00_01_00));
        right = new FieldLanes(
            Permute(sums.L0, 0b11_01_11_10), Permute(sums.L1, 0b11_01_11_10),
            Permute(sums.L2, 0b11_01_11_10), Permute(sums.L3, 0b11_01_11_10),
            Permute(sums.L4, 0b11_01_11_10));
        FieldLanes.Mul(left, right, out point);
    }

    /// <summary>Loads one row of two entries, with 0 for Z. Negation swaps Y - X with Y + X and negates T.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<double> Row(
        ReadOnlySpan<ulong> first, ReadOnlySpan<ulong> second, int row, Vector512<long> swap, Vector512<long> sign)
    {
        // The fourth word is the next row's first, or padding.
        var start = row * WindowTable.RowSize;
        var both = Vector512.Create(Vector256.Create(first[start..]), Vector256.Create(second[start..]));
        var words = Avx512F.PermuteVar8x64(both.AsInt64(), swap);
        var flip = sign & Vector512.Create(0L, 0, -1, 0, 0, 0, -1, 0);
        return Vector512.ConvertToDouble(((words ^ flip) - flip) & Vector512.Create(-1L, -1, -1, 0, -1, -1, -1, 0));
    }

    // X, Y, T, Z to Y - X, X + Y, T, Z.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<double> Spread(Vector512<double> v) =>
        Vector512.FusedMultiplyAdd(v, Vector512.Create(-1.0, 1, 0, 0, -1.0, 1, 0, 0), Permute(v, 0b11_10_00_01));

    // A, B, C, D to B - A, A + B, D - C, C + D.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<double> Cross(Vector512<double> v) =>
        Vector512.FusedMultiplyAdd(v, Vector512.Create(-1.0, 1, -1, 1, -1.0, 1, -1, 1), Permute(v, 0b10_11_00_01));

    // A, B, C, D to C + C, B - A - 2B, B - A - 2D, B - A.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<double> Combine(Vector512<double> v) =>
        Permute(v, 0b01_01_01_10)
            + (Permute(v, 0b00_00_00_10) * Vector512.Create(1.0, -1, -1, -1, 1.0, -1, -1, -1))
            + (Permute(v, 0b11_11_01_11) * Vector512.Create(0.0, -2, -2, 0, 0.0, -2, -2, 0));

    /// <summary>Permutes each half: bits 2i and 2i + 1 select the source of lane i.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<double> Permute(Vector512<double> v, [ConstantExpected] byte lanes) => Avx512F.Permute4x64(v, lanes);

    private static EdwardsPoint Point(in FieldLanes sums, int lane) => new()
    {
        X = Coordinate(sums, lane),
        Y = Coordinate(sums, lane + 1),
        T = Coordinate(sums, lane + 2),
        Z = Coordinate(sums, lane + 3),
    };

    private static FieldElement Coordinate(in FieldLanes point, int lane) =>
        FieldLanes.ToElement(point.L0[lane], point.L1[lane], point.L2[lane], point.L3[lane], point.L4[lane]);
}
