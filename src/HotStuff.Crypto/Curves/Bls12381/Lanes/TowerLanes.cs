using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace HotStuff.Curves;

/// <summary>An in-place <see cref="Fp12Lanes"/> accumulator with its scratch memory.</summary>
/// <remarks>Comments state limb bounds other than 1, as defined by <see cref="FpLanesWide.AddProduct"/>.</remarks>
[SkipLocalsInit]
internal struct TowerLanes
{
    // Aligned heap memory is used because on the stack, half of the vectors would straddle cache lines.
    [ThreadStatic]
    private static double[]? s_memory;

    [ThreadStatic]
    private static int s_start;

    /// <summary>The value a0 + a1 u.</summary>
    internal Fp12Lanes Value;

    // a0 + a1, a0 - a1, a1 - a0, 2 a0, 2 a1. Limb bound 2.
    private FpLanes _sum, _difference, _negative, _twice0, _twice1;

    private Multiplier _factor, _lines;

    // Accumulators for a0 b0, a1 b1 and (a0 + a1)(b0 + b1), and a fourth one for SqrTripled.
    private FpLanesWide _v0, _v1, _v2, _v3;

    // Twice the value, with some lanes negated. The upper columns stay zero.
    private FpLanesWide _addend0, _addend1;

    // Stays zero.
    private FpLanesWide _zero;

    /// <summary>The calling thread's accumulator.</summary>
    public static ref TowerLanes OfThread
    {
        get
        {
            s_memory ??= CacheLines.Allocate<double>(Unsafe.SizeOf<TowerLanes>() / sizeof(double), out s_start);
            return ref Unsafe.As<double, TowerLanes>(ref s_memory[s_start]);
        }
    }

    /// <summary>Multiplies by b: 18 products and 2 reductions.</summary>
    public void Mul(in Fp12Lanes b)
    {
        _factor.Set(b);
        StartProducts(LaneChoices.Same, _factor, LaneChoices.Copy(0));
        for (var i = 1; i < Fp12Lanes.Coefficients; i++)
            AddProducts(LaneChoices.Rotation(i), _factor, LaneChoices.Copy(i));
        Reduce();
    }

    /// <summary>Multiplies each coefficient by the corresponding coefficient of b: 3 products and 2 reductions.</summary>
    public void Scale(in Fp12Lanes b)
    {
        _factor.Set(b);
        StartProducts(LaneChoices.Same, _factor, LaneChoices.Same);
        Reduce();
    }

    /// <summary>Squares the value in place, at a cost of 12 products and 2 reductions.</summary>
    public void Sqr()
    {
        _factor.SetDoubled(Value);
        StartProducts(LaneChoices.LeftOfSquare(0), _factor, LaneChoices.RightOfSquare(0));
        for (var i = 1; i < LaneChoices.Pairs; i++)
            AddProducts(LaneChoices.LeftOfSquare(i), _factor, LaneChoices.RightOfSquare(i));
        Reduce();
    }

    /// <summary>
    /// Multiplies lines by <paramref name="numbers"/>, lane by lane, for <see cref="MulByLine"/>. Lanes 0 to 3 hold two lines of one G2
    /// point, lanes 4 to 7 two of another.
    /// </summary>
    public void EvaluateLines(ReadOnlySpan<double> first, ReadOnlySpan<double> second, in FpLanes numbers)
    {
        ref readonly var same = ref LaneChoices.Same;
        _lines.Join(first, second);
        FpLanesWide.AddProduct(_zero, new(in _lines.C0, in _lines.C0, in same), new(in numbers, in numbers, in same), out _v0);
        FpLanesWide.AddProduct(_zero, new(in _lines.C1, in _lines.C1, in same), new(in numbers, in numbers, in same), out _v1);
        FpLanesWide.Reduce(_v0, _zero, LaneChoices.AllLanes, _zero, out _lines.C0);
        FpLanesWide.Reduce(_v1, _zero, LaneChoices.AllLanes, _zero, out _lines.C1);
        _lines.AddUp();
    }

    /// <summary>
    /// Multiplies by the line value b0 + b1 w^2 + w^3, with b0 in the given lane and b1 in the next: 6 products and 2 reductions.
    /// </summary>
    public void MulByLine(int lane)
    {
        StartProducts(LaneChoices.Same, _lines, LaneChoices.Copy(lane));
        AddProducts(LaneChoices.Rotation(2), _lines, LaneChoices.Copy(lane + 1));
        AddTimesW3();
        Reduce();
    }

    /// <summary>Squares 3g to 3g^2, for a g of the cyclotomic subgroup: 4 products and 2 reductions (Granger and Scott, 2010).</summary>
    /// <remarks>
    /// Let x = a_i and y = a_(i + 3). g^2 consists of 3 (x^2 + xi y^2) and 6 x y (times xi for i = 2), minus or plus twice a coefficient of
    /// g. Using 3g removes the factors of 3. Even lanes hold x^2 + xi y^2, odd ones 2 x y.
    /// </remarks>
    public void SqrTripled()
    {
        ExpandTripled();

        // -(y0 + y1)(y0 - y1) or 2 x1 y1; (x0 + x1)(x0 - x1) or 2 x0 y0.
        FpLanesWide.AddProduct(_zero, Left(0, in _sum, in Value.C1), Right(0, in _negative, in _twice1), out _v1);
        FpLanesWide.AddProduct(_addend0, Left(1, in Value.C0, in _difference), Right(1, in _sum, in _twice0), out _v0);

        // 2 y0 y1 or 2 x1 y0; and in addition 2 x0 x1 or 2 x0 y1.
        FpLanesWide.AddProduct(_zero, Left(2, in _sum, in Value.C1), Right(2, in _twice0, in _twice0), out _v3);
        FpLanesWide.AddProduct(_v3, Left(3, in Value.C0, in _difference), Right(3, in _twice1, in _twice1), out _v2);
        FpLanesWide.Reduce(_v0, _v3, LaneChoices.EvenLanes, _v1, out Value.C0);
        FpLanesWide.Reduce(_v2, _v1, LaneChoices.EvenLanes, _addend1, out Value.C1);

        static LaneFactor Left(int pair, ref readonly FpLanes first, ref readonly FpLanes second) =>
            new(in first, in second, in LaneChoices.LeftOfCyclotomicSquare(pair));

        static LaneFactor Right(int pair, ref readonly FpLanes first, ref readonly FpLanes second) =>
            new(in first, in second, in LaneChoices.RightOfCyclotomicSquare(pair));
    }

    /// <summary>Multiplies selected coefficients of value and factor with three products instead of four (Karatsuba).</summary>
    private void StartProducts(in long left, in Multiplier factor, in long right)
    {
        // The first products each need only half of the value, so they overlap with the preceding reduction.
        FpLanesWide.AddProduct(_zero, new(in Value.C0, in Value.C0, in left), new(in factor.C0, in factor.Twice0, in right), out _v0);
        FpLanesWide.AddProduct(_zero, new(in Value.C1, in Value.C1, in left), new(in factor.C1, in factor.Twice1, in right), out _v1);
        Expand();
        FpLanesWide.AddProduct(_zero, new(in _sum, in _sum, in left), new(in factor.Sum, in factor.TwiceSum, in right), out _v2);
    }

    /// <summary>Accumulates further products. Left factors may be multiplied by 1 + u.</summary>
    private void AddProducts(in long left, in Multiplier factor, in long right)
    {
        FpLanesWide.AddProduct(_v0, new(in Value.C0, in _difference, in left), new(in factor.C0, in factor.Twice0, in right), out _v0);
        FpLanesWide.AddProduct(_v1, new(in Value.C1, in _sum, in left), new(in factor.C1, in factor.Twice1, in right), out _v1);
        FpLanesWide.AddProduct(_v2, new(in _sum, in _twice0, in left), new(in factor.Sum, in factor.TwiceSum, in right), out _v2);
    }

    private void Reduce()
    {
        FpLanesWide.Reduce(_v0, _v1, LaneChoices.AllLanes, _zero, out Value.C0);
        FpLanesWide.Reduce(_v2, _v0, LaneChoices.AllLanes, _v1, out Value.C1);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Expand()
    {
        for (var i = 0; i < FpLanes.Limbs; i++)
        {
            var (a0, a1) = (Value.C0[i], Value.C1[i]);
            _sum[i] = a0 + a1;
            _difference[i] = a0 - a1;
            _twice0[i] = a0 + a0;
        }
    }

    /// <summary>Adds w^3 times the value.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void AddTimesW3()
    {
        var choice = Vector512.LoadUnsafe(in LaneChoices.Rotation(3));
        for (var i = 0; i < FpLanes.Limbs; i++)
        {
            _v0[i] += FpLanesWide.Whole(Avx512F.PermuteVar8x64x2(Value.C0[i], choice, _difference[i]));
            _v2[i] += FpLanesWide.Whole(Avx512F.PermuteVar8x64x2(_sum[i], choice, _twice0[i]));
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void ExpandTripled()
    {
        var signs = Vector512.Create(-1.0, 1, -1, 1, -1, 1, 1, 1);
        for (var i = 0; i < FpLanes.Limbs; i++)
        {
            var (a0, a1) = (Value.C0[i], Value.C1[i]);
            var (twice0, twice1) = (a0 + a0, a1 + a1);
            _sum[i] = a0 + a1;
            _difference[i] = a0 - a1;
            _negative[i] = a1 - a0;
            _twice0[i] = twice0;
            _twice1[i] = twice1;

            // The second addend is subtracted later, so its signs are inverted.
            _addend0[i] = FpLanesWide.Whole(twice0 * signs);
            _addend1[i] = FpLanesWide.Whole(twice1 * -signs);
        }
    }
}
