using System.Text.Json;

namespace HotStuff.Benchmarks.Tests;

/// <summary>These tests run alone, because a flood takes all CPU time, and the replicas of other tests would miss their deadlines.</summary>
[Trait("Run", "long")]
[CollectionDefinition(nameof(AttackTests), DisableParallelization = true)]
[Collection(nameof(AttackTests))]
public sealed class AttackTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("--hostile-client", "sign-again")]
    [InlineData("--hostile-client", "conflict")]
    [InlineData("--hostile-client", "expire")]
    [InlineData("--hostile-client", "flood")]
    [InlineData("--hostile-client", "small-flood")]
    [InlineData("--hostile-client", "query-flood")]
    [InlineData("--misbehave", "flood")]
    public async Task All_honest_commands_are_answered_during_an_attack_and_only_they_are_counted(string option, string kind)
    {
        var result = await BenchmarksProgram.RunAsync(
            "bench", option, kind, "--rate", "100", "--duration", "8s", "--warmup", "2s", "--durability", "memory",
            "--base-port", $"{FreePorts.BasePort()}", "--json", _directory.File("bench.json"));

        result.Succeeded();
        var json = JsonElement.Parse(await File.ReadAllTextAsync(_directory.File("bench.json")));
        // The attack lasts until the last honest command is answered, however slow the machine is.
        Assert.Equal(1000, json.GetProperty("committed").GetInt64());
        var measured = json.GetProperty("timeline").EnumerateArray().Sum(row => row.GetProperty("committed").GetInt64());
        Assert.Equal(measured / 8.0, json.GetProperty("throughput_rps").GetDouble(), tolerance: 0.1);
        if (option == "--hostile-client")
            Assert.True(json.GetProperty("hostile_batches").GetInt64() >= 100);
    }

    [Fact]
    public async Task The_last_owner_has_an_equal_load_and_grants_for_its_other_clients_and_is_counted_separately()
    {
        var result = await BenchmarksProgram.RunAsync(
            "bench", "--owners", "--hostile-client", "flood", "--occasional-client", "--rate", "100",
            "--duration", "6s", "--warmup", "0", "--durability", "memory", "--client-processes", "1",
            "--base-port", $"{FreePorts.BasePort()}", "--json", _directory.File("bench.json"));

        result.Succeeded();
        var json = JsonElement.Parse(await File.ReadAllTextAsync(_directory.File("bench.json")));
        Assert.Equal(450, json.GetProperty("committed").GetInt64());
        Assert.InRange(json.GetProperty("last_owner_rps").GetDouble(), 0.1, 25);
        Assert.True(json.GetProperty("occasional_commands").GetInt64() > 0);
        // Each of the 16 sessions gets one response for its grant.
        Assert.True(json.GetProperty("hostile_responses").GetInt64() > 16);
    }
}
