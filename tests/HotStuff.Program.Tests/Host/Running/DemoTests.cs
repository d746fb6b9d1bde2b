using System.Text.Json;

namespace HotStuff.Host.Tests.Running;

[Trait("Run", "long")]
public sealed class DemoTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    // With so few commands, the load ends long before the liar is back, as on a slow machine.
    [Fact]
    public async Task The_default_demo_tells_in_80_columns_how_the_leader_dies_returns_and_is_caught_lying()
    {
        var result = await HotStuffProcess.RunAsync(
            RunningCluster.Bound, "demo", "--requests", "10", "--base-port", $"{FreePorts.BasePort()}", "--json", _directory.File("demo.json"));

        var output = result.Succeeded();
        Assert.Matches(
            @"(?s)--keep-open.*(r\d), the leader .* killed.*\1 has caught up.*\1 is caught.*signatures verify.*All 3 honest replicas", output);
        var lines = output.ReplaceLineEndings("\n").Split('\n');
        Assert.InRange(lines.Length, 1, 16);
        Assert.All(lines, line => Assert.InRange(line.Length, 0, 80));
        var json = JsonElement.Parse(await File.ReadAllTextAsync(_directory.File("demo.json")));
        Assert.Equal(10, json.GetProperty("committed").GetInt32());
        // One client sends the commands in turn, so the measured time is the sum of their latencies, without the wait for the restart.
        var idleMs = (1000 * json.GetProperty("duration_s").GetDouble()) - (10 * json.GetProperty("latency_ms").GetProperty("mean").GetDouble());
        Assert.True(idleMs < json.GetProperty("catch_up_ms").GetDouble() / 2, $"the measured time includes {idleMs} idle ms");
    }

    // .ci/run runs the demo with the default protocol, and seeds of whole nodes crash replicas of every variant.
    [Fact]
    public async Task A_demo_survives_the_death_of_a_replica_without_losing_or_repeating_anything()
    {
        var result = await HotStuffProcess.RunAsync(
            RunningCluster.Bound,
            ["demo", "--protocol", "hotstuff2", "--leaders", "reputation", "--kill", "random", "--requests", "600", "--check", "--base-port", $"{FreePorts.BasePort()}",
            "--json", _directory.File("demo.json"), "--record", _directory.File("steps")]);

        var output = result.Succeeded();
        Assert.Contains("killed with SIGKILL", output, StringComparison.Ordinal);
        Assert.Contains("has caught up", output, StringComparison.Ordinal);
        Assert.Contains("recorded steps of 4 replicas are steps of the proven model", output, StringComparison.Ordinal);
        var json = JsonElement.Parse(await File.ReadAllTextAsync(_directory.File("demo.json")));
        Assert.True(json.GetProperty("consistent").GetBoolean());
        Assert.True(json.GetProperty("linearizable").GetBoolean());
        Assert.Equal("hotstuff2", json.GetProperty("protocol").GetString());
        Assert.Equal(600, json.GetProperty("committed").GetInt32());
        Assert.True(json.GetProperty("recovery_ms").GetDouble() > 0);
        Assert.True(json.GetProperty("catch_up_ms").GetDouble() > 0);
        Assert.Single(json.GetProperty("nodes").EnumerateArray().Select(node => node.GetProperty("state_digest").GetString()).Distinct());
    }

    [Fact]
    public async Task A_demo_tolerates_a_leader_that_equivocates()
    {
        var result = await HotStuffProcess.RunAsync(
            RunningCluster.Bound, "demo", "--misbehave", "equivocate", "--details", "--requests", "600", "--base-port", $"{FreePorts.BasePort()}");

        var output = result.Succeeded();
        Assert.Contains("r3 is Byzantine: equivocate", output, StringComparison.Ordinal);
        Assert.Contains("All 3 honest replicas have the same state", output, StringComparison.Ordinal);
        Assert.DoesNotContain("does not answer", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_demo_runs_with_a_single_replica()
    {
        var result = await HotStuffProcess.RunAsync(
            RunningCluster.Bound, "demo", "--replicas", "1", "--kill", "none", "--requests", "100", "--base-port", $"{FreePorts.BasePort(1)}");

        Assert.Contains("nothing ran twice", result.Succeeded(), StringComparison.Ordinal);
    }
}
