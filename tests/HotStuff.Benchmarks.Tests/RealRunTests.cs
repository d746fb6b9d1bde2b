namespace HotStuff.Benchmarks.Tests;

/// <summary>Short runs of the real program, also on a pseudo-terminal.</summary>
[Trait("Run", "long")]
public sealed class RealRunTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task An_experiment_runs_its_benches_and_writes_tables_and_charts()
    {
        await File.WriteAllTextAsync(_directory.File("tiny.json"), """
            {
              "name": "tiny", "description": "Two runs",
              "options": { "replicas": 1, "in-process": true, "duration": "0.3s", "warmup": 0, "durability": "memory" },
              "axes": { "rate": [50, 500] },
              "charts": [{ "kind": "throughput-latency", "file": "curve", "title": "Latency against throughput" }]
            }
            """);
        string[] arguments = ["experiment", _directory.File("tiny.json"), "--out", _directory.File("out"), "--base-port", $"{FreePorts.BasePort(1)}"];

        (await BenchmarksProgram.RunAsync(arguments)).Succeeded();

        Assert.Equal(2, Directory.GetFiles(_directory.File("out/raw"), "rate=*.1.json").Length);
        Assert.Equal(3, (await File.ReadAllLinesAsync(_directory.File("out/summary.csv"))).Length);
        Assert.True(File.Exists(_directory.File("out/curve.png")));
        Assert.Contains("done earlier", (await BenchmarksProgram.RunAsync(arguments)).Succeeded(), StringComparison.Ordinal);
    }

    [TerminalFact]
    public async Task An_experiment_runs_the_tools_replicas_and_clients_on_a_terminal()
    {
        var file = _directory.File("one.json");
        await File.WriteAllTextAsync(file, """
            { "name": "one", "description": "One run",
              "options": { "client-processes": 1, "duration": "1s", "warmup": 0, "outstanding": 50, "durability": "memory" },
              "axes": { "replicas": [4] }, "repeats": 1, "charts": [] }
            """);

        var output = await OnTerminalAsync("experiment", file, "--out", _directory.File("results"));

        Assert.Contains("commands/s, p50", output, StringComparison.Ordinal);
    }

    [TerminalFact]
    public async Task Chaos_replaces_a_replica_on_a_terminal()
    {
        var output = await OnTerminalAsync("chaos", "--rounds", "1", "--faults", "reconfigure");

        Assert.Contains("r4 took the place of ", output, StringComparison.Ordinal);
        Assert.Contains("1 rounds of seed", output, StringComparison.Ordinal);
    }

    private static async Task<string> OnTerminalAsync(params string[] arguments) =>
        (await TerminalProcess.RunProgramAsync(80, 24, [BenchmarksProgram.File, .. arguments, "--base-port", $"{FreePorts.BasePort()}"]))
        .Succeeded();
}
