using HotStuff.Curves.Tests.Curves;
using HotStuff.Curves.Tests.Fields;
using HotStuff.Curves.Tests.Vectors;

namespace HotStuff.Curves.Tests.Keys;

/// <summary>Points outside the group that pairings cannot distinguish from points of the group.</summary>
internal static class Strangers
{
    /// <summary>The sum of the point and a point whose order divides the cofactor.</summary>
    public static Point<Fp> Move(Point<Fp> point)
    {
        Assert.True(G1.TryReadCompressed(VectorFile.Read("noble.json").GetProperty("strangers").GetProperty("g1")[0].Bytes(), out var stranger));
        var digits = new sbyte[MultiScalar.DigitsOf(256)];
        MultiScalar.Recode(Numbers.R, digits);
        MultiScalar.Sum<Fp>([Point<Fp>.From(stranger)], digits, digits.Length, out var outside);
        Point<Fp>.Add(point, outside, out var moved);
        return moved;
    }

    /// <summary>The same for an encoded signature.</summary>
    public static byte[] Move(ReadOnlyMemory<byte> signature)
    {
        Assert.True(BlsSignature.TryRead(signature.Span, out var point));
        return Encodings.Compressed(Move(Point<Fp>.From(point)));
    }
}
