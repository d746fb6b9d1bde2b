using System.Text.RegularExpressions;

namespace HotStuff.Host.Tests.Terminals;

/// <summary>Commands that draw on a terminal, run on a real pseudo-terminal.</summary>
public sealed partial class CommandsOnTerminalsTests
{
    [TerminalFact]
    [Trait("Run", "long")]
    public Task Simulations_run_on_a_terminal() => Simulations_run_on_a_terminal_of_any_size(80, 24);

    [TerminalTheory]
    [InlineData(0, 0)]
    [InlineData(1, 1)]
    [InlineData(20, 4)]
    [InlineData(300, 100)]
    [Trait("Run", "long")]
    public async Task Simulations_run_on_a_terminal_of_any_size(int columns, int rows)
    {
        var result = await TerminalProcess.RunAsync(columns, rows, "simulate", "--seeds", "1..5");

        Assert.True(columns < 80 && columns > 0 || Plain(result.Succeeded()).Contains("5 seeds", StringComparison.Ordinal));
        Assert.Equal(0, result.ExitCode);
    }

    [TerminalTheory]
    [InlineData(80, 24)]
    [InlineData(0, 0)]
    [Trait("Run", "long")]
    public async Task A_bench_runs_on_a_terminal(int columns, int rows)
    {
        var result = await TerminalProcess.RunAsync(
            columns, rows, "bench", "--in-process", "--duration", "1s", "--warmup", "0", "--outstanding", "50", "--durability", "memory",
            "--base-port", $"{FreePorts.BasePort()}");

        Assert.Contains("state digest", Plain(result.Succeeded()), StringComparison.Ordinal);
    }

    [TerminalFact]
    [Trait("Run", "long")]
    public async Task A_demo_shows_whole_rows_at_80_columns()
    {
        var result = await TerminalProcess.RunAsync(80, 24, "demo", "--details", "--requests", "600", "--base-port", $"{FreePorts.BasePort()}");

        var lines = Plain(result.Succeeded()).Split('\n').Select(line => line.TrimEnd()).ToArray();
        Assert.Contains(lines, line => line.StartsWith("All 3 honest replicas have the same state", StringComparison.Ordinal));
        // The last table: under each heading is a row for each replica and nothing else.
        var digests = Array.FindLastIndex(lines, line => line.Contains("state digest", StringComparison.Ordinal));
        Assert.All(Enumerable.Range(0, 4), replica => Assert.Matches($"^ +r{replica} .* [0-9a-f]{{16}}$", lines[digests + 2 + replica]));
    }

    /// <summary>The output without colours and cursor movements.</summary>
    private static string Plain(string output) => Escapes().Replace(output, "").Replace("\r", "", StringComparison.Ordinal);

    [GeneratedRegex(@"\x1b\[[0-9;?]*[A-Za-z]|\x1b[=>]", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Escapes();
}
