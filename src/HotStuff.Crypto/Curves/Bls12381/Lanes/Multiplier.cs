using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace HotStuff.Curves;

/// <summary>
/// A right factor b0 + b1 u for <see cref="TowerLanes"/>, with the precomputed sum b0 + b1 and twice each of these three values.
/// </summary>
[SkipLocalsInit]
internal struct Multiplier
{
    // Adding 1.5 * 2^100 rounds to a multiple of 2^48.
    private const double CarryBias = 1.5 * (1UL << 52) * (1UL << FpLanes.LimbBits);

    internal FpLanes C0, C1, Sum;

    // Valid only after SetDoubled.
    internal FpLanes Twice0, Twice1, TwiceSum;

    /// <summary>Sets the factor. The sum has limb bound 2.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Set(in Fp12Lanes b)
    {
        C0 = b.C0;
        C1 = b.C1;
        AddUp();
    }

    /// <summary>Sets the factor and twice the factor. The sum is carried, so only the doubled values have limb bound 2.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void SetDoubled(in Fp12Lanes b)
    {
        var bias = Vector512.Create(CarryBias);
        var carry = Vector512<double>.Zero;
        for (var i = 0; i < FpLanes.Limbs; i++)
        {
            var (b0, b1) = (b.C0[i], b.C1[i]);
            C0[i] = b0;
            C1[i] = b1;
            Twice0[i] = b0 + b0;
            Twice1[i] = b1 + b1;

            var sum = b0 + b1;
            var upper = i == FpLanes.Limbs - 1 ? Vector512<double>.Zero : sum + bias - bias;
            var carried = sum - upper + carry;
            carry = upper * (1.0 / (1UL << FpLanes.LimbBits));
            Sum[i] = carried;
            TwiceSum[i] = carried + carried;
        }
    }

    /// <summary>Combines four lanes from each of two factors. Each span holds the limbs of b0, then those of b1.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Join(ReadOnlySpan<double> first, ReadOnlySpan<double> second)
    {
        const int Half = FpLanes.Lanes / 2, Next = Half * FpLanes.Limbs;
        for (var i = 0; i < FpLanes.Limbs; i++)
        {
            C0[i] = Vector512.Create(Vector256.Create(first[(Half * i)..]), Vector256.Create(second[(Half * i)..]));
            C1[i] = Vector512.Create(Vector256.Create(first[(Next + (Half * i))..]), Vector256.Create(second[(Next + (Half * i))..]));
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void AddUp()
    {
        for (var i = 0; i < FpLanes.Limbs; i++)
            Sum[i] = C0[i] + C1[i];
    }
}
