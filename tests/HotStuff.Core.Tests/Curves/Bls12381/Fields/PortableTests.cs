using System.Diagnostics;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.Arm;
using System.Runtime.Intrinsics.X86;

namespace HotStuff.Curves.Tests.Fields;

/// <summary>The portable kernels, which run on CPUs without the preferred instructions.</summary>
public sealed class PortableTests
{
    private const string Switch = "DOTNET_EnableHWIntrinsic";

    [Fact]
    [Trait("Run", "long")]
    public async Task Portable_code_passes_the_same_tests()
    {
        // The child process runs this test too, to prove that the switch has turned the preferred instructions off.
        if (Environment.GetEnvironmentVariable(Switch) == "0")
        {
            Assert.False(Bmi2.X64.IsSupported || ArmBase.Arm64.IsSupported || Vector256.IsHardwareAccelerated);
            return;
        }

        var start = new ProcessStartInfo(Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet")
        {
            ArgumentList =
            {
                "vstest", typeof(PortableTests).Assembly.Location,
                "--TestCaseFilter:FullyQualifiedName~FpTests.Products|FullyQualifiedName~FpTests.Squares|FullyQualifiedName~FpTests.A_wide|FullyQualifiedName~The_pairing_of_the_generators_is_the|FullyQualifiedName~PortableTests",
            },
            RedirectStandardOutput = true,
            UseShellExecute = false,
            Environment = { [Switch] = "0" },
        };
        using var child = Process.Start(start)!;
        var output = await child.StandardOutput.ReadToEndAsync();
        await child.WaitForExitAsync();

        Assert.True(child.ExitCode == 0, output);
        Assert.Contains("Passed", output, StringComparison.Ordinal);
    }
}
