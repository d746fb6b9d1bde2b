using System.Text.Json;

namespace HotStuff.Benchmarks.Tests;

/// <summary>Chaos runs that end before their last round.</summary>
[Trait("Run", "long")]
public sealed class ChaosEndTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_replica_that_stops_by_itself_fails_the_run_which_keeps_everything_and_says_how_to_replay()
    {
        using var chaos = BenchmarksProgram.Start(
            "chaos", "--faults", "freeze", "--rounds", "1000", "--seed", "5", "--dir", _directory.File("run"), "--json", _directory.File("chaos.json"),
            "--base-port", $"{FreePorts.BasePort()}");
        var replicas = Processes.IdsIn(await Processes.LineWithAsync(chaos.StandardOutput, "replicas run"));
        await Processes.LineWithAsync(chaos.StandardOutput, "round    1");

        Processes.Kill(replicas[2]);

        var rest = chaos.StandardOutput.ReadToEndAsync();
        var error = await chaos.StandardError.ReadToEndAsync().WaitAsync(Processes.RunBound);
        await rest.WaitAsync(Processes.RunBound);
        await chaos.WaitForExitAsync().WaitAsync(Processes.RunBound);
        Assert.Equal(1, chaos.ExitCode);
        Assert.Contains("replica r2 stopped: it exited with code 137", error, StringComparison.Ordinal);
        Assert.EndsWith("replay: benchmarks/run.sh chaos --replicas 4 --seed 5 --rounds 1000 --faults freeze)", error.Trim(), StringComparison.Ordinal);
        Assert.Contains(": increment by 1", await File.ReadAllTextAsync(Path.Combine(_directory.File("run"), "history.txt")), StringComparison.Ordinal);
        using var report = JsonDocument.Parse(await File.ReadAllTextAsync(_directory.File("chaos.json")));
        Assert.Contains("replica r2 stopped", report.RootElement.GetProperty("failure").GetString(), StringComparison.Ordinal);
        Assert.DoesNotContain(replicas, Processes.IsRunning);
    }

    [PlatformFact(Needs.Unix)]
    public async Task Interrupted_chaos_ends_its_replicas_also_a_frozen_one()
    {
        using var chaos = BenchmarksProgram.Start("chaos", "--faults", "freeze", "--rounds", "1000", "--base-port", $"{FreePorts.BasePort()}");
        var replicas = Processes.IdsIn(await Processes.LineWithAsync(chaos.StandardOutput, "replicas run"));
        Assert.Equal(4, replicas.Length);
        await Processes.LineWithAsync(chaos.StandardOutput, "round    1");

        await Processes.SignalAsync(chaos.Id, "INT");

        var rest = chaos.StandardOutput.ReadToEndAsync();
        var error = await chaos.StandardError.ReadToEndAsync().WaitAsync(Processes.RunBound);
        await rest.WaitAsync(Processes.RunBound);
        await chaos.WaitForExitAsync().WaitAsync(Processes.RunBound);
        Assert.Equal(1, chaos.ExitCode);
        Assert.Equal("hotstuff: interrupted", error.Trim());
        Assert.DoesNotContain(replicas, Processes.IsRunning);
    }
}
