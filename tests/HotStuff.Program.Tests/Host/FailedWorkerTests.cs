using System.Diagnostics;

namespace HotStuff.Host.Tests;

[Trait("Run", "long")]
public sealed class FailedWorkerTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("throws", 1)]
    [InlineData("times-out", 1)]
    [InlineData("is-caught", 1)]
    [InlineData("stops", 0)]
    public async Task A_failed_background_service_is_an_exit_code_of_1_although_the_program_returns_0(string worker, int exitCode)
    {
        (await Tool.RunAsync("keygen", "--replicas", "1", "--base-port", $"{FreePorts.BasePort(1)}", "--out", _directory.Path)).Succeeded();
        string[] arguments =
        [
            $"{Checkout.OutputOf("tests/Mistakes")}/Mistakes.dll", $"--Worker={worker}",
            "--HotStuff:KeyFile=replica-0.key", "--HotStuff:Ops:Enabled=off",
        ];
        using var program = TestProcess.Start(new ProcessStartInfo("dotnet", arguments)
        {
            WorkingDirectory = _directory.Path,
            UseShellExecute = false,
            RedirectStandardOutput = true,
        });
        try
        {
            Assert.Contains("Application started", await program.StandardOutput.ReadToEndAsync().Soon(), StringComparison.Ordinal);
            await program.WaitForExitAsync().Soon();
        }
        finally
        {
            program.Kill();
        }

        Assert.Equal(exitCode, program.ExitCode);
    }
}
