using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace HotStuff.Curves;

/// <summary>Eight numbers modulo p, one per SIMD lane, for AVX-512.</summary>
/// <remarks>
/// Eight 48-bit limbs, least significant first, as integers in doubles; not in Montgomery form. Each vector holds one limb of all eight
/// numbers. Numbers and limbs are signed, so addition and subtraction work limb by limb. A <em>reduced</em> number is below p in magnitude,
/// with limbs of at most 2^47 + 2^13.
/// </remarks>
[InlineArray(Limbs)]
[SkipLocalsInit]
internal struct FpLanes
{
    internal const int Limbs = 8;
    internal const int LimbBits = 48;

    internal const int Lanes = 8;

    private const long HalfLimb = 1L << (LimbBits - 1);
    private const ulong LimbMask = (1UL << LimbBits) - 1;

    private Vector512<double> _limb;

    /// <summary>Whether the CPU supports AVX-512 and does not throttle its clock for it.</summary>
    public static bool IsSupported => Vector512.IsHardwareAccelerated && Avx512DQ.IsSupported;

    private static ReadOnlySpan<long> P =>
        [0xffffffffaaab, 0xb153ffffb9fe, 0xf6241eabfffe, 0x6730d2a0f6b0, 0x4b84f38512bf, 0x434bacd76477, 0xe69a4b1ba7b6, 0x1a0111ea397f];

    /// <summary>Stores a number in a lane, in reduced form.</summary>
    public static void Write(in Fp number, ref FpLanes lanes, int lane)
    {
        number.ToPlain(out var plain);
        ReadOnlySpan<ulong> source = [plain.L0, plain.L1, plain.L2, plain.L3, plain.L4, plain.L5, plain.L6];
        var limbs = Doubles(ref lanes);
        var carry = 0L;
        for (var i = 0; i < Limbs; i++)
        {
            // 48-bit limb i starts 8 i bits before the end of a 56-bit limb.
            var bits = i == 0 ? source[0] : source[i - 1] >> (Fp.LimbBits - (8 * i));
            if (i is > 0 and < Limbs - 1)
                bits |= source[i] << (8 * i);
            var limb = (long)(bits & LimbMask) + carry;
            carry = i == Limbs - 1 ? 0 : (limb + HalfLimb) >> LimbBits;
            limbs[(i * Lanes) + lane] = limb - (carry << LimbBits);
        }
    }

    /// <summary>Reads a reduced lane. The result has the bound (3, 1).</summary>
    public static void Read(ref FpLanes lanes, int lane, out Fp number)
    {
        // Adding p makes the number positive.
        Span<ulong> plain = stackalloc ulong[Limbs];
        var limbs = Doubles(ref lanes);
        var carry = 0L;
        for (var i = 0; i < Limbs; i++)
        {
            var limb = (long)limbs[(i * Lanes) + lane] + P[i] + carry;
            plain[i] = (ulong)limb & LimbMask;
            carry = limb >> LimbBits;
        }

        var joined = new Fp(
            Join(plain, 0), Join(plain, 1), Join(plain, 2), Join(plain, 3), Join(plain, 4), Join(plain, 5), plain[7], new FpBound(2, 1));
        Fp.Mul(joined, FpConstants.RSquared, out number);
    }

    // Assembles 56-bit limb i from the 48-bit limbs.
    private static ulong Join(ReadOnlySpan<ulong> limbs, int i) =>
        ((limbs[i] >> (8 * i)) | (limbs[i + 1] << (LimbBits - (8 * i)))) & Fp.Mask;

    private static Span<double> Doubles(ref FpLanes lanes) =>
        MemoryMarshal.CreateSpan(ref Unsafe.As<FpLanes, double>(ref lanes), Limbs * Lanes);
}
