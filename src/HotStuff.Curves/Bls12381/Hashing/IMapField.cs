namespace HotStuff.Curves;

/// <summary>Additional field operations for <see cref="SwuMap{T}"/>.</summary>
internal interface IMapField<T> : IField<T>
    where T : unmanaged, IMapField<T>
{
    /// <summary>The sign of RFC 9380, sgn0.</summary>
    static abstract bool IsOdd(in T a);

    /// <summary>True with r = sqrt(u / v) if that exists, else false with r = sqrt(z u / v). v is nonzero, z a non-square.</summary>
    static abstract bool TryRootOfRatio(in T u, in T v, in T z, out T r);
}
