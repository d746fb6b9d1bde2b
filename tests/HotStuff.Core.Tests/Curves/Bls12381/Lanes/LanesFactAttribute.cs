namespace HotStuff.Curves.Tests.Lanes;

/// <summary>A test of code that runs only where there is AVX-512.</summary>
internal sealed class LanesFactAttribute : FactAttribute
{
    public LanesFactAttribute()
    {
        if (!FpLanes.IsSupported)
            Skip = "needs AVX-512";
    }
}
