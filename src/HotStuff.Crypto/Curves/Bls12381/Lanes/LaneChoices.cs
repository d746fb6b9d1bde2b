using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace HotStuff.Curves;

/// <summary>Lane permutations for the products of <see cref="TowerLanes"/>.</summary>
/// <remarks>
/// Lanes 0 to 5 of a <see cref="LaneFactor"/> hold the coefficients; 6 and 7 are zero. Lanes 8 to 13 hold the coefficients times 1 + u in
/// left factors, and times 2 in right factors.
/// </remarks>
[SkipLocalsInit]
internal static class LaneChoices
{
    /// <summary>Number of factor pairs in a squaring.</summary>
    internal const int Pairs = 4;

    // The coefficients of w^row a: w^6 is 1 + u.
    private static ReadOnlySpan<long> Rotations =>
    [
        0, 1, 2, 3, 4, 5, 6, 7,
        13, 0, 1, 2, 3, 4, 6, 7,
        12, 13, 0, 1, 2, 3, 6, 7,
        11, 12, 13, 0, 1, 2, 6, 7,
        10, 11, 12, 13, 0, 1, 6, 7,
        9, 10, 11, 12, 13, 0, 6, 7,
    ];

    private static ReadOnlySpan<long> Copies =>
    [
        0, 0, 0, 0, 0, 0, 0, 0,
        1, 1, 1, 1, 1, 1, 1, 1,
        2, 2, 2, 2, 2, 2, 2, 2,
        3, 3, 3, 3, 3, 3, 3, 3,
        4, 4, 4, 4, 4, 4, 4, 4,
        5, 5, 5, 5, 5, 5, 5, 5,
        6, 6, 6, 6, 6, 6, 6, 6,
        7, 7, 7, 7, 7, 7, 7, 7,
    ];

    // Lane k has all a_i a_j with i + j = k, and those with i + j = k + 6 times 1 + u: two squares and two doubled products, or three
    // doubled products and zero.
    private static ReadOnlySpan<long> SquareLeft =>
    [
        0, 0, 1, 0, 2, 0, 6, 7,
        11, 10, 12, 1, 13, 1, 6, 7,
        9, 11, 0, 12, 0, 2, 6, 7,
        10, 6, 11, 6, 1, 6, 6, 7,
    ];

    private static ReadOnlySpan<long> SquareRight =>
    [
        0, 9, 1, 11, 2, 13, 6, 7,
        3, 13, 4, 10, 5, 12, 6, 7,
        13, 12, 10, 13, 12, 11, 6, 7,
        12, 6, 13, 6, 11, 6, 6, 7,
    ];

    // The lanes take x and y from coefficients (0, 3), (2, 5), (1, 4), (0, 3), (2, 5), (1, 4). The second vectors vary by product.
    private static ReadOnlySpan<long> CyclotomicLeft =>
    [
        3, 2, 4, 8, 5, 9, 6, 7,
        8, 10, 9, 0, 10, 1, 6, 7,
        11, 2, 12, 8, 13, 9, 6, 7,
        0, 10, 1, 0, 2, 1, 6, 7,
    ];

    private static ReadOnlySpan<long> CyclotomicRight =>
    [
        3, 13, 4, 11, 5, 12, 6, 7,
        0, 13, 1, 11, 2, 12, 6, 7,
        3, 5, 4, 3, 5, 4, 6, 7,
        0, 5, 1, 3, 2, 4, 6, 7,
    ];

    private static ReadOnlySpan<long> Masks =>
    [
        -1, -1, -1, -1, -1, -1, -1, -1,
        -1, 0, -1, 0, -1, 0, 0, 0,
    ];

    public static ref readonly long AllLanes => ref Row(Masks, 0);

    /// <summary>A mask of the lanes of even powers of w.</summary>
    public static ref readonly long EvenLanes => ref Row(Masks, 1);

    /// <summary>The identity permutation.</summary>
    public static ref readonly long Same => ref Row(Rotations, 0);

    /// <summary>Left factors multiplied by a power of w.</summary>
    public static ref readonly long Rotation(int power) => ref Row(Rotations, power);

    /// <summary>Broadcasts one lane.</summary>
    public static ref readonly long Copy(int lane) => ref Row(Copies, lane);

    /// <summary>The left factors of a pair. The products of all pairs add up to a square.</summary>
    public static ref readonly long LeftOfSquare(int pair) => ref Row(SquareLeft, pair);

    public static ref readonly long RightOfSquare(int pair) => ref Row(SquareRight, pair);

    /// <summary>The left factors of a product for <see cref="TowerLanes.SqrTripled"/>.</summary>
    public static ref readonly long LeftOfCyclotomicSquare(int product) => ref Row(CyclotomicLeft, product);

    /// <summary>The right factors of a product for <see cref="TowerLanes.SqrTripled"/>.</summary>
    public static ref readonly long RightOfCyclotomicSquare(int product) => ref Row(CyclotomicRight, product);

    private static ref readonly long Row(ReadOnlySpan<long> table, int row) =>
        ref Unsafe.Add(ref MemoryMarshal.GetReference(table), FpLanes.Lanes * row);
}
