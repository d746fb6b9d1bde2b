namespace HotStuff.Curves;

/// <summary>
/// RFC 9380 suites BLS12381G1_XMD:SHA-256_SSWU_RO_ and BLS12381G2_XMD:SHA-256_SSWU_RO_, and their NU_ variants. Signatures need only G1. G2
/// tests Fp2 and its group against the RFC's vectors.
/// </summary>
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

    /// <summary>Encodes with a single map, which covers only part of G1.</summary>
    public static void EncodeToG1(ReadOnlySpan<byte> message, ReadOnlySpan<byte> tag, out Point<Fp> point)
    {
        Span<byte> uniform = stackalloc byte[UniformSize];
        ExpandMessage.Fill(message, tag, uniform);
        Fp.FromUniform(uniform, out var u);
        MapConstants.G1.Map(u, out point);
        G1.ClearCofactor(point, out point);
    }

    /// <summary>Hashes uniformly (random oracle).</summary>
    public static void ToG2(ReadOnlySpan<byte> message, ReadOnlySpan<byte> tag, out Point<Fp2> point)
    {
        Span<byte> uniform = stackalloc byte[4 * UniformSize];
        ExpandMessage.Fill(message, tag, uniform);
        MapToG2(uniform, out var first);
        MapToG2(uniform[(2 * UniformSize)..], out var second);
        Point<Fp2>.Add(first, second, out point);
        G2.ClearCofactor(point, out point);
    }

    /// <summary>Encodes with a single map, which covers only part of G2.</summary>
    public static void EncodeToG2(ReadOnlySpan<byte> message, ReadOnlySpan<byte> tag, out Point<Fp2> point)
    {
        Span<byte> uniform = stackalloc byte[2 * UniformSize];
        ExpandMessage.Fill(message, tag, uniform);
        MapToG2(uniform, out point);
        G2.ClearCofactor(point, out point);
    }

    private static void MapToG2(ReadOnlySpan<byte> uniform, out Point<Fp2> point)
    {
        Fp2 u;
        Fp.FromUniform(uniform, out u.C0);
        Fp.FromUniform(uniform[UniformSize..], out u.C1);
        MapConstants.G2.Map(u, out point);
    }
}
