using System.Runtime.CompilerServices;
using System.Security.Cryptography;

namespace HotStuff.Curves;

/// <summary>Generates uniformly random numbers modulo r.</summary>
[SkipLocalsInit]
internal static class RandomScalar
{
    /// <summary>Draws from 1 to r - 1 by reducing 64 bytes. The bias is below 2^-256.</summary>
    public static void Draw(RandomNumberGenerator? random, out Fr scalar)
    {
        Span<byte> bytes = stackalloc byte[2 * Fr.Size];
        do
        {
            if (random is null)
                RandomNumberGenerator.Fill(bytes);
            else
                random.GetBytes(bytes);
            scalar = Fr.FromUniform(bytes);
        }
        while (scalar.IsZero);

        CryptographicOperations.ZeroMemory(bytes);
    }
}
