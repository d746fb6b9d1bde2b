using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace HotStuff.Curves;

/// <summary>An unreduced sum of <see cref="Fp"/> products, which share one reduction.</summary>
/// <remarks>Fourteen signed 56-bit limbs with headroom, plus two of vector padding. The number may be negative.</remarks>
[SkipLocalsInit]
internal partial struct FpWide
{
    internal const int VectorLimbs = 16;

    internal Limbs16 Limbs;

#if DEBUG
    private WideBound _bound;
#endif

    /// <summary>Worst-case bound; default in release builds. Set it where a tighter one is known.</summary>
    [SuppressMessage("Performance", "CA1822", Justification = "uses the field in debug builds")]
    internal WideBound Bound
    {
        readonly get
        {
#if DEBUG
            return _bound;
#else
            return default;
#endif
        }

        set
        {
#if DEBUG
            _bound = value;
#endif
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Add(in FpWide a, in FpWide b, out FpWide r)
    {
        var bound = WideBound.OfSum(a.Bound, b.Bound);
        Unsafe.SkipInit(out r);
        for (var i = 0; i < VectorLimbs; i += 4)
            (Load(a, i) + Load(b, i)).StoreUnsafe(ref r.Limbs[0], (nuint)i);
        r.Bound = bound;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Sub(in FpWide a, in FpWide b, out FpWide r)
    {
        var bound = WideBound.OfDifference(a.Bound, b.Bound);
        Unsafe.SkipInit(out r);
        for (var i = 0; i < VectorLimbs; i += 4)
            (Load(a, i) - Load(b, i)).StoreUnsafe(ref r.Limbs[0], (nuint)i);
        r.Bound = bound;
    }

    /// <summary>r = a - b - c.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void SubBoth(in FpWide a, in FpWide b, in FpWide c, out FpWide r)
    {
        var bound = WideBound.OfDifference(a.Bound, WideBound.OfSum(b.Bound, c.Bound));
        Unsafe.SkipInit(out r);
        for (var i = 0; i < VectorLimbs; i += 4)
            (Load(a, i) - Load(b, i) - Load(c, i)).StoreUnsafe(ref r.Limbs[0], (nuint)i);
        r.Bound = bound;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static Vector256<long> Load(in FpWide a, int index) => Vector256.LoadUnsafe(in a.Limbs[0], (nuint)index);

    [InlineArray(VectorLimbs)]
    internal struct Limbs16
    {
        private long _element;
    }
}
