using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace HotStuff.Curves;

/// <summary>Pinned memory aligned to cache lines.</summary>
[SkipLocalsInit]
internal static class CacheLines
{
    private const int LineSize = 64;

    /// <summary>Allocates <paramref name="count"/> elements, aligned from index <paramref name="start"/>.</summary>
    public static T[] Allocate<T>(int count, out int start)
        where T : unmanaged
    {
        var size = Marshal.SizeOf<T>();
        var array = GC.AllocateArray<T>(count + (LineSize / size), pinned: true);
        start = (int)(-Marshal.UnsafeAddrOfPinnedArrayElement(array, 0) & (LineSize - 1)) / size;
        return array;
    }

    /// <summary>Prefetches a word of an array from <see cref="Allocate"/>. A plain read whose result is unused would not do that.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static unsafe void Prefetch(ref ulong word)
    {
        if (Sse.IsSupported)
            Sse.Prefetch0(Unsafe.AsPointer(ref word));
    }
}
