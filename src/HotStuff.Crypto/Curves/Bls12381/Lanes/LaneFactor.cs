using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace HotStuff.Curves;

/// <summary>A factor of eight lanes, selected by <see cref="LaneChoices"/> from two vectors (indices 0 to 7 and 8 to 15).</summary>
[SkipLocalsInit]
internal readonly ref struct LaneFactor(ref readonly FpLanes first, ref readonly FpLanes second, ref readonly long choice)
{
    private readonly ref readonly FpLanes _first = ref first;
    private readonly ref readonly FpLanes _second = ref second;
    private readonly ref readonly long _choice = ref choice;

    internal Vector512<long> Choice
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Vector512.LoadUnsafe(in _choice);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal Vector512<double> Limb(int index, Vector512<long> choice) => Avx512F.PermuteVar8x64x2(_first[index], choice, _second[index]);
}
