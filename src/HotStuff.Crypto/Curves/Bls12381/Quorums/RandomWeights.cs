using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace HotStuff.Curves;

/// <summary>Unpredictable weights for batch verification. Weighted errors cancel with probability about 2^-63.</summary>
[SkipLocalsInit]
internal static class RandomWeights
{
    /// <summary>Number of digits in a weight.</summary>
    public static readonly int Length = MultiScalar.DigitsOf(64);

    /// <summary>Fills the span with random odd 64-bit numbers, as signed digits.</summary>
    public static void Draw(Span<sbyte> digits)
    {
        Span<ulong> weight = stackalloc ulong[1];
        for (var i = 0; i < digits.Length; i += Length)
        {
            RandomNumberGenerator.Fill(MemoryMarshal.AsBytes(weight));
            weight[0] |= 1;
            MultiScalar.Recode(weight, negative: false, digits.Slice(i, Length));
        }
    }
}
