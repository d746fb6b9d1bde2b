using System.Globalization;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>
/// Lagrange interpolation for one signer set: f(0) = sum of lambda_i f(i). For participants 1 to n, lambda_i = c_i / D with small c_i and a
/// common D. Summing c_i f(i) is thus cheap, and one multiplication by 1 / D modulo r remains.
/// </summary>
[SkipLocalsInit]
internal sealed class LagrangeCoefficients
{
    private const int HalfBits = 128;

    // In large groups the numerators exceed r. If one has more bits than this, the coefficients are reduced modulo r, which is shorter.
    private const int MaxBits = 255;

    private readonly sbyte[] _digits;
    private readonly int _length;
    private readonly sbyte[]? _inverseDigits;

    /// <summary>Takes distinct, nonzero participants.</summary>
    public LagrangeCoefficients(ReadOnlySpan<int> participants)
    {
        var (numerators, denominator) = Fractions(participants);
        if (numerators.Any(number => number.GetBitLength() > MaxBits))
        {
            var inverse = Inverse(denominator);
            numerators = [.. numerators.Select(number => number * inverse % Scalars.Order)];
            denominator = BigInteger.One;
        }

        var bits = (int)numerators.Max(number => BigInteger.Abs(number).GetBitLength());
        _length = MultiScalar.DigitsOf(bits);
        _digits = new sbyte[participants.Length * _length];
        for (var i = 0; i < numerators.Length; i++)
            MultiScalar.Recode(numerators[i], _digits.AsSpan(i * _length, _length));
        _inverseDigits = denominator.IsOne ? null : InverseDigits(denominator);
    }

    /// <summary>Interpolates shares given in the constructor's participant order.</summary>
    public void Combine(ReadOnlySpan<Point<Fp>> shares, out Point<Fp> r)
    {
        MultiScalar.Sum(shares, _digits, _length, out r);
        if (_inverseDigits is null)
            return;

        // 1 / D = k0 + k1 x^2. In G1, multiplication by x^2 is the negated endomorphism.
        G1.Endomorphism(r, out var other);
        Point<Fp>.Neg(other, out other);
        ReadOnlySpan<Point<Fp>> halves = [r, other];
        MultiScalar.Sum(halves, _inverseDigits, MultiScalar.DigitsOf(HalfBits), out r);
    }

    /// <summary>Computes all c_i and the least common denominator D.</summary>
    internal static (BigInteger[] Numerators, BigInteger Denominator) Fractions(ReadOnlySpan<int> participants)
    {
        var numerators = new BigInteger[participants.Length];
        var denominators = new BigInteger[participants.Length];
        var common = BigInteger.One;
        for (var i = 0; i < participants.Length; i++)
        {
            var numerator = BigInteger.One;
            var denominator = BigInteger.One;
            foreach (var other in participants)
            {
                if (other == participants[i])
                    continue;
                numerator *= other;
                denominator *= other - participants[i];
            }

            var divisor = BigInteger.GreatestCommonDivisor(numerator, denominator) * denominator.Sign;
            numerators[i] = numerator / divisor;
            denominators[i] = denominator / divisor;
            common = common / BigInteger.GreatestCommonDivisor(common, denominators[i]) * denominators[i];
        }

        for (var i = 0; i < numerators.Length; i++)
            numerators[i] *= common / denominators[i];
        return (numerators, common);
    }

    /// <summary>1 / D modulo r. The inputs are public, and this runs once per signer set.</summary>
    private static BigInteger Inverse(BigInteger denominator)
    {
        Span<byte> bytes = stackalloc byte[Fr.Size];
        bytes.Clear();
        var encoded = (denominator % Scalars.Order).ToByteArray(isUnsigned: true, isBigEndian: true);
        encoded.CopyTo(bytes[(Fr.Size - encoded.Length)..]);
        Fr.TryRead(bytes, out var scalar);
        scalar.Invert().Write(bytes);
        return new BigInteger(bytes, isUnsigned: true, isBigEndian: true);
    }

    private static sbyte[] InverseDigits(BigInteger denominator)
    {
        var (k1, k0) = BigInteger.DivRem(Inverse(denominator), (BigInteger)Curve.X * Curve.X);
        var length = MultiScalar.DigitsOf(HalfBits);
        var digits = new sbyte[2 * length];
        MultiScalar.Recode(k0, digits.AsSpan(0, length));
        MultiScalar.Recode(k1, digits.AsSpan(length));
        return digits;
    }
}

/// <summary>Group constants for public computations.</summary>
[SkipLocalsInit]
internal static class Scalars
{
    /// <summary>r, the order of the groups.</summary>
    public static readonly BigInteger Order =
        BigInteger.Parse(
            "073eda753299d7d483339d80809a1d80553bda402fffe5bfeffffffff00000001", NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}
