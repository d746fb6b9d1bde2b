namespace HotStuff.Curves.Tests.Curves;

/// <summary>Byte encodings of points.</summary>
internal static class Encodings
{
    public static byte[] Compressed(Point<Fp> point)
    {
        var bytes = new byte[G1.CompressedSize];
        Assert.True(Point<Fp>.TryToAffine(point, out var affine));
        G1.WriteCompressed(affine, bytes);
        return bytes;
    }

    public static byte[] Uncompressed(Point<Fp> point)
    {
        var bytes = new byte[G1.UncompressedSize];
        Assert.True(Point<Fp>.TryToAffine(point, out var affine));
        G1.WriteUncompressed(affine, bytes);
        return bytes;
    }

    public static byte[] Compressed(Point<Fp2> point)
    {
        var bytes = new byte[G2.CompressedSize];
        Assert.True(Point<Fp2>.TryToAffine(point, out var affine));
        G2.WriteCompressed(affine, bytes);
        return bytes;
    }
}
