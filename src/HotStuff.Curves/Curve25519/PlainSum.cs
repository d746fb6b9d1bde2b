namespace HotStuff.Curves;

/// <summary>Portable accumulator without vector instructions.</summary>
internal struct PlainSum : IPointSum
{
    private EdwardsPoint _point;

    public PlainSum() => _point = EdwardsPoint.Neutral;

    /// <inheritdoc/>
    public void Add(ReadOnlySpan<ulong> first, bool firstIsNegative, ReadOnlySpan<ulong> second, bool secondIsNegative)
    {
        Add(first, firstIsNegative);
        Add(second, secondIsNegative);
    }

    /// <inheritdoc/>
    public void Double() => EdwardsPoint.Double(_point, out _point);

    /// <inheritdoc/>
    public readonly void ToPoint(out EdwardsPoint r) => r = _point;

    private void Add(ReadOnlySpan<ulong> entry, bool isNegative) =>
        EdwardsPoint.AddAffine(_point, Column(entry), Column(entry[1..]), Column(entry[2..]), isNegative, out _point);

    private static FieldElement Column(ReadOnlySpan<ulong> entry) => new(
        entry[0],
        entry[WindowTable.RowSize],
        entry[2 * WindowTable.RowSize],
        entry[3 * WindowTable.RowSize],
        entry[4 * WindowTable.RowSize]);
}
