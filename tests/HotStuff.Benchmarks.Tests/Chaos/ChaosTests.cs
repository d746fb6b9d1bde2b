using System.Text.Json;

namespace HotStuff.Benchmarks.Tests;

[Trait("Run", "long")]
public sealed class ChaosTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [PlatformFact(Needs.Unix)]
    public async Task A_cluster_survives_every_fault_of_a_schedule()
    {
        // A freeze, a full disk, two crashes at a write, an emptied disk, a kill, and all killed at once.
        var result = await ChaosAsync("--seed", "129", "--rounds", "7", "--state", "alternating");

        var output = result.Succeeded();
        Assert.Contains("nothing lost, nothing twice, linearizable", output, StringComparison.Ordinal);
        using var report = JsonDocument.Parse(await File.ReadAllTextAsync(_directory.File("chaos.json")));
        var json = report.RootElement;
        Assert.Equal(7, json.GetProperty("rounds").GetInt32());
        Assert.Equal(2, json.GetProperty("checks").GetInt32());
        Assert.Equal(0, json.GetProperty("unanswered").GetInt64());
        Assert.True(json.GetProperty("committed").GetInt64() > 100);
        Assert.Equal(JsonValueKind.Null, json.GetProperty("failure").ValueKind);
        // A directory that the user named is kept.
        Assert.True(File.Exists(Path.Combine(_directory.File("run"), "log", "replica-3.log")));
    }

    [PlatformFact(Needs.Unix)]
    public async Task A_replica_that_dies_at_any_of_its_writes_comes_back_and_contradicts_nothing()
    {
        // Full snapshots leave only the crash points of the block store, so that six rounds reach them all.
        var output = (await WithSnapshotsAsync("whole", "--seed", "12", "--faults", "die", "--rounds", "6")).Succeeded();

        Assert.All(
            CrashPoint.Names.Take((int)PersistencePoint.BeforeBatch),
            name => Assert.Contains($"dies at {name}:", output, StringComparison.Ordinal));
        // The crash points for storing blocks are reached only if the replica has missed something.
        Assert.DoesNotMatch("never reached (before|after)-(persist|commit)", output);
    }

    [PlatformFact(Needs.Unix)]
    public async Task A_large_payload_makes_replicas_write_block_files_which_survive_their_crashes()
    {
        var output = (await ChaosAsync("--seed", "1", "--faults", "blackout", "--rounds", "1", "--payload", "65536")).Succeeded();

        Assert.Contains("nothing lost, nothing twice, linearizable", output, StringComparison.Ordinal);
        var folders = Directory.GetDirectories(_directory.File("run"), "blocks", SearchOption.AllDirectories);
        Assert.InRange(folders.Count(folder => Directory.EnumerateFiles(folder).Any()), 3, 4);
    }

    [PlatformFact(Needs.DiskImage)]
    public async Task Nothing_that_was_answered_is_lost_when_all_replicas_lose_their_power()
    {
        var output = (await ChaosAsync(
            "--seed", "1", "--faults", "power", "--rounds", "1", "--state", "alternating")).Succeeded();

        Assert.Contains("cut the power of all 4 after 805 ms", output, StringComparison.Ordinal);
        Assert.DoesNotContain("not done", output, StringComparison.Ordinal);
        Assert.Contains("nothing lost, nothing twice, linearizable", output, StringComparison.Ordinal);
    }

    private Task<ProcessResult> ChaosAsync(params string[] arguments) => WithSnapshotsAsync("pages", arguments);

    private Task<ProcessResult> WithSnapshotsAsync(string checkpoints, params string[] arguments) => BenchmarksProgram.RunAsync(
        [
            "chaos", .. arguments, "--checkpoints", checkpoints, "--check-every", "4",
            "--dir", _directory.File("run"), "--json", _directory.File("chaos.json"), "--base-port", $"{FreePorts.BasePort()}",
        ]);
}
