using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>The curve parameter x = -0xd201000000010000, which determines p, r and the cofactors.</summary>
[SkipLocalsInit]
internal static class Curve
{
    /// <summary>|x|; x is negative.</summary>
    public const ulong X = 0xd201000000010000;

    /// <summary>r = |x| p. The operation sequence depends only on the public x.</summary>
    public static void TimesX<T>(in Point<T> p, out Point<T> r)
        where T : unmanaged, IField<T>
    {
        var sum = p;
        for (var bit = 62; bit >= 0; bit--)
        {
            Point<T>.Double(sum, out sum);
            if ((X >> bit & 1) != 0)
                Point<T>.Add(sum, p, out sum);
        }

        r = sum;
    }
}
