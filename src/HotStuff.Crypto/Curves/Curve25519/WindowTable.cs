using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>
/// Precomputed multiples of a fixed point, looked up by signed digits. Scalar multiplication then needs almost no doublings. Immutable.
/// </summary>
/// <remarks>
/// With width w and spacing s, table i holds the multiples 1 to 2^(w-1) of 2^(w s i) times the point. It serves digits s i to s i + s - 1.
/// Each round adds one digit per table, highest first. Between rounds, the sum is multiplied by 2^w.
/// An entry is (Y - X, Y + X, 2dXY) with Z = 1: five rows of three limbs of equal weight, and one padding word. Entry 0, the neutral point,
/// serves all zero digits. Entries are plain words because <see cref="QuadSum"/> loads rows as vectors.
/// </remarks>
[SkipLocalsInit]
internal sealed class WindowTable
{
    /// <summary>Words per entry.</summary>
    public const int EntrySize = 16;

    /// <summary>Words per row.</summary>
    public const int RowSize = 3;

    private readonly int _width;
    private readonly int _spacing;
    private readonly int _digits;
    private readonly ulong[] _entries;
    private readonly int _start;

    /// <summary>Builds the tables. Width is in bits per digit, spacing in digits per table.</summary>
    public WindowTable(in EdwardsPoint point, int width, int spacing)
    {
        (_width, _spacing) = (width, spacing);
        _digits = (Scalar.Bits + 2 + width - 1) / width;
        var half = 1 << (width - 1);
        var tables = (_digits + spacing - 1) / spacing;
        var points = new EdwardsPoint[1 + (tables * half)];
        points[0] = EdwardsPoint.Neutral;
        var first = point;
        for (var table = 0; table < tables; table++)
        {
            var multiples = points.AsSpan(1 + (table * half), half);
            multiples[0] = first;
            for (var i = 1; i < half; i++)
                EdwardsPoint.Add(multiples[i - 1], first, out multiples[i]);

            // The last multiple is 2^(w-1). Double once to reach 2^w, then w times per further digit of this table.
            first = multiples[^1];
            for (var i = 0; i < 1 + (width * (spacing - 1)); i++)
                EdwardsPoint.Double(first, out first);
        }

        _entries = CacheLines.Allocate<ulong>(points.Length * EntrySize, out _start);
        WriteEntries(points);
    }

    /// <summary>Adds a multiple of the point to a sum, which must be neutral unless the spacing is 1.</summary>
    public void AddTo<T>(ref T sum, in Scalar scalar)
        where T : struct, IPointSum
    {
        Span<int> digits = stackalloc int[_digits];
        scalar.ToDigits(_width, digits);

        // Prefetch both cache lines of every entry, so that the misses overlap.
        Span<int> places = stackalloc int[digits.Length];
        for (var i = 0; i < digits.Length; i++)
        {
            places[i] = PlaceOf(i / _spacing, digits[i]);
            CacheLines.Prefetch(ref _entries[places[i]]);
            CacheLines.Prefetch(ref _entries[places[i] + (EntrySize / 2)]);
        }

        for (var first = _spacing - 1; first >= 0; first--)
        {
            for (var i = first; i < digits.Length; i += _spacing)
                sum.Add(_entries.AsSpan(places[i], EntrySize), digits[i] < 0);
            for (var i = 0; i < _width && first > 0; i++)
                sum.Double();
        }
    }

    /// <summary>
    /// The offset of the entry for |digit|. It avoids a branch on the sign, which would be mispredicted half of the time.
    /// </summary>
    private int PlaceOf(int table, int digit)
    {
        var magnitude = (digit ^ (digit >> 31)) - (digit >> 31);
        var number = magnitude == 0 ? 0 : (table << (_width - 1)) + magnitude;
        return _start + (number * EntrySize);
    }

    private void WriteEntries(ReadOnlySpan<EdwardsPoint> points)
    {
        var inverses = new FieldElement[points.Length];
        EdwardsPoint.InvertZ(points, inverses);
        for (var i = 0; i < points.Length; i++)
        {
            FieldElement.Mul(points[i].X, inverses[i], out var x);
            FieldElement.Mul(points[i].Y, inverses[i], out var y);
            FieldElement.Sub(y, x, out var minus);
            FieldElement.Add(y, x, out var plus);
            FieldElement.Mul(x, y, out var t);
            FieldElement.Mul(t, FieldElement.TwoD, out t);
            var entry = _entries.AsSpan(_start + (i * EntrySize), EntrySize);
            WriteColumn(minus, entry);
            WriteColumn(plus, entry[1..]);
            WriteColumn(t, entry[2..]);
        }
    }

    private static void WriteColumn(in FieldElement a, Span<ulong> entry)
    {
        FieldElement.Normalize(a, out var r);
        entry[0] = r.L0;
        entry[RowSize] = r.L1;
        entry[2 * RowSize] = r.L2;
        entry[3 * RowSize] = r.L3;
        entry[4 * RowSize] = r.L4;
    }
}
