namespace HotStuff.Curves;

/// <summary>The RFC 9380 suite BLS12381G1_XMD:SHA-256_SSWU_RO_.</summary>
internal static class HashToCurve
{
    private const int UniformSize = 64;

    /// <summary>Hashes uniformly (random oracle).</summary>
    public static void ToG1(ReadOnlySpan<byte> message, ReadOnlySpan<byte> tag, out Point<Fp> point)
    {
        Span<byte> uniform = stackalloc byte[2 * UniformSize];
        ExpandMessage.Fill(message, tag, uniform);
        Fp.FromUniform(uniform, out var u);
        MapConstants.G1.Map(u, out var first);
        Fp.FromUniform(uniform[UniformSize..], out u);
        MapConstants.G1.Map(u, out var second);
        Point<Fp>.Add(first, second, out point);
        G1.ClearCofactor(point, out point);
    }
}
