using System.Diagnostics;
using System.Text.RegularExpressions;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests.Running;

/// <summary>Runs the commands of docs/deploy/production.md verbatim, except for the ports, because other tests run in parallel.</summary>
[Trait("Run", "long")]
public sealed partial class ProductionPageTests
{
    private static readonly string Page = Checkout.Read("docs/deploy/production.md");

    [PlatformFact(Needs.Linux)]
    public async Task The_commands_of_the_page_make_a_cluster_that_takes_commands_and_refuses_strangers()
    {
        using var directory = new TemporaryDirectory();
        var start = new ProcessStartInfo("bash", ["-c", Script()])
        {
            UseShellExecute = false,
            WorkingDirectory = directory.Path,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{HotStuffProcess.Folder}:{Environment.GetEnvironmentVariable("PATH")}";
        using var shell = TestProcess.Start(start);
        var (output, error) = (shell.StandardOutput.ReadToEndAsync(), shell.StandardError.ReadToEndAsync());

        await shell.WaitForExitAsync().WaitAsync(RunningCluster.Bound);

        Assert.Contains("\ngreen\n", new ProcessResult(shell.ExitCode, await output, await error).Succeeded(), StringComparison.Ordinal);
    }

    /// <summary>The code blocks of the trial, with the checks inserted before the last block, which stops the replicas.</summary>
    private static string Script()
    {
        var blocks = Block().Matches(Section("Try it on one machine")).Select(block => block.Groups["code"].Value).ToArray();
        var checks = Check().Matches(Section("Check it")).Select(check => check.Groups["expected"].Value == "an error"
            ? $"if {check.Groups["command"].Value}; then echo 'not refused: {check.Groups["command"].Value}'; exit 1; fi"
            : check.Groups["command"].Value).ToArray();
        Assert.Equal((3, 3), (blocks.Length, checks.Length));

        var basePort = FreePorts.BasePort();
        // Background jobs would outlive a shell that exits on a failure. The loop around status prints errors by design, so a failure names
        // its own command.
        const string Begin = "set -e; trap 'kill $(jobs -p) 2> /dev/null || true' EXIT; trap 'echo failed: $BASH_COMMAND' ERR";
        return string.Join('\n', [Begin, .. blocks[..^1], .. checks, blocks[^1], "wait"])
            .Replace("hotstuff provision", $"hotstuff provision --base-port {basePort}", StringComparison.Ordinal)
            .Replace("a.example:9110", $"127.0.0.1:{PortPlan.From(basePort).Of(0).Command}", StringComparison.Ordinal);
    }

    private static string Section(string heading) =>
        Page.Split("\n## ").Single(section => section.StartsWith(heading, StringComparison.Ordinal));

    [GeneratedRegex(@"^ *```\n(?<code>[^`]*)```", RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Block();

    [GeneratedRegex(
        @"^\| `(?<command>hotstuff [^`]*)` \| (?<expected>[^|]*) \|",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex Check();
}
