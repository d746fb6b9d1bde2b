using System.Reflection;
using Xunit.Sdk;

namespace HotStuff.Curves.Tests.Curve25519;

/// <summary>The implementations of the curve's arithmetic, of which the CPU selects one.</summary>
public enum Kernel
{
    Portable,
    Avx2,
    Avx512,
}

/// <summary>Runs a theory on one kernel. The case is reported as skipped if the CPU lacks the kernel's instructions.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class OnAttribute : DataAttribute
{
    public OnAttribute(Kernel kernel)
    {
        Kernel = kernel;
        Skip = kernel switch
        {
            Kernel.Avx2 when !FieldQuad.IsSupported => "needs AVX2",
            Kernel.Avx512 when !FieldLanes.IsSupported => "needs AVX-512",
            _ => null,
        };
    }

    public Kernel Kernel { get; }

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[Kernel]];
}
