using System.Buffers;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>
/// Multi-scalar multiplication for a few points and public scalars: shared doublings (Straus), signed digits, tables of odd multiples.
/// </summary>
[SkipLocalsInit]
internal static class MultiScalar
{
    private const int WindowBits = 4;

    // P, 3P, 5P, 7P.
    private const int TableSize = 1 << (WindowBits - 2);

    public static int DigitsOf(int bits) => bits + 1;

    /// <summary>
    /// Recodes to wNAF, least significant first. Nonzero digits are odd, from -7 to 7, and followed by at least three zeros. The magnitude
    /// has at most 256 bits, and fewer bits than there are digits.
    /// </summary>
    public static void Recode(ReadOnlySpan<ulong> magnitude, bool negative, Span<sbyte> digits)
    {
        Span<ulong> rest = stackalloc ulong[5];
        rest.Clear();
        magnitude.CopyTo(rest);
        for (var i = 0; i < digits.Length; i++)
        {
            var digit = 0;
            if ((rest[0] & 1) != 0)
            {
                digit = (int)(rest[0] & 15);
                rest[0] -= (ulong)digit;
                if (digit > 7)
                {
                    digit -= 16;
                    AddSixteen(rest);
                }
            }

            digits[i] = (sbyte)(negative ? -digit : digit);
            for (var limb = 0; limb < rest.Length - 1; limb++)
                rest[limb] = (rest[limb] >> 1) | (rest[limb + 1] << 63);
            rest[^1] >>= 1;
        }
    }

    public static void Recode(BigInteger number, Span<sbyte> digits)
    {
        if (DigitsOf((int)number.GetBitLength()) > digits.Length || number.GetBitLength() > 256)
            throw new ArgumentOutOfRangeException(nameof(number), "more bits than digits");
        Span<ulong> limbs = stackalloc ulong[4];
        var magnitude = BigInteger.Abs(number);
        for (var i = 0; i < limbs.Length; i++)
            limbs[i] = (ulong)(magnitude >> (64 * i) & ulong.MaxValue);
        Recode(limbs, number.Sign < 0, digits);
    }

    /// <summary>r = sum of scalar i times point i. The digits of scalar i start at i * length.</summary>
    public static void Sum<T>(ReadOnlySpan<Point<T>> points, ReadOnlySpan<sbyte> digits, int length, out Point<T> r)
        where T : unmanaged, IField<T>
    {
        var tables = ArrayPool<Point<T>>.Shared.Rent(points.Length * TableSize);
        for (var i = 0; i < points.Length; i++)
            FillTable(points[i], tables.AsSpan(i * TableSize, TableSize));

        r = Point<T>.Infinity;
        for (var place = length - 1; place >= 0; place--)
        {
            Point<T>.Double(r, out r);
            for (var i = 0; i < points.Length; i++)
            {
                var digit = digits[(i * length) + place];
                if (digit == 0)
                    continue;
                ref readonly var multiple = ref tables[(i * TableSize) + (Math.Abs(digit) / 2)];
                if (digit > 0)
                {
                    Point<T>.Add(r, multiple, out r);
                }
                else
                {
                    Point<T>.Neg(multiple, out var negative);
                    Point<T>.Add(r, negative, out r);
                }
            }
        }

        ArrayPool<Point<T>>.Shared.Return(tables);
    }

    private static void FillTable<T>(in Point<T> point, Span<Point<T>> table)
        where T : unmanaged, IField<T>
    {
        Point<T>.Double(point, out var twice);
        table[0] = point;
        for (var i = 1; i < table.Length; i++)
            Point<T>.Add(table[i - 1], twice, out table[i]);
    }

    private static void AddSixteen(Span<ulong> number)
    {
        var carry = 16UL;
        foreach (ref var limb in number)
        {
            limb += carry;
            if (limb >= carry)
                return;
            carry = 1;
        }
    }
}
