using System.Diagnostics;
using System.Text;

namespace HotStuff.Host.Tests;

public sealed class StandardStreamsTests
{
    private const string Word = "Jürgen-Łódź-東京";

    [Fact]
    public async Task Piped_input_and_errors_are_UTF_8_whatever_the_code_page()
    {
        // PowerShell may begin with a byte-order mark.
        var result = await RunAsync($"\uFEFFhelp {Word}\n", "pbm", $"127.0.0.1:{FreePorts.BasePort()}");

        Assert.Contains(Word, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task The_piped_output_of_up_is_UTF_8_and_ends_while_its_replicas_run()
    {
        using var directory = new TemporaryDirectory();
        try
        {
            var up = await RunAsync("", "up", "--replicas", "1", "--dir", directory.File(Word), "--base-port", $"{FreePorts.BasePort()}");

            Assert.Contains(Word, up.Succeeded(), StringComparison.Ordinal);
        }
        finally
        {
            await HotStuffProcess.RunAsync("down", "--dir", directory.File(Word));
        }
    }

    private static async Task<ProcessResult> RunAsync(string input, params string[] arguments)
    {
        var program = Path.Combine(HotStuffProcess.Folder, OperatingSystem.IsWindows() ? "hotstuff.exe" : "hotstuff");
        using var process = TestProcess.Start(new ProcessStartInfo(program, arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            StandardErrorEncoding = Encoding.UTF8,
            // This is to .NET on Unix what a code page is on Windows.
            Environment = { ["LC_ALL"] = "en_US.ISO-8859-1" },
        });
        await process.StandardInput.BaseStream.WriteAsync(Encoding.UTF8.GetBytes(input));
        process.StandardInput.Close();
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await Task.WhenAll(output, errors, process.WaitForExitAsync()).WaitAsync(TimeSpan.FromMinutes(2));
        return new ProcessResult(process.ExitCode, await output, await errors);
    }
}
