namespace HotStuff.Testing;

/// <summary>A test that is skipped where <see cref="FailingFsync"/> is not supported.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class FailingFsyncFactAttribute : FactAttribute
{
    public FailingFsyncFactAttribute()
    {
        if (!FailingFsync.IsSupported)
            Skip = "needs Linux on x64 or ARM64";
    }
}
