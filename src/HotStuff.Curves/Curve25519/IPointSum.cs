namespace HotStuff.Curves;

/// <summary>Accumulator of table entries. Implementations are structs, so that generic code is specialized.</summary>
internal interface IPointSum
{
    /// <summary>Adds or subtracts two <see cref="WindowTable"/> entries.</summary>
    void Add(ReadOnlySpan<ulong> first, bool firstIsNegative, ReadOnlySpan<ulong> second, bool secondIsNegative);

    void Double();

    void ToPoint(out EdwardsPoint r);
}
