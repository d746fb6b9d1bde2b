using System.Reflection.PortableExecutable;
using System.Text.Json;

namespace HotStuff.Host.Tests.Running;

[Trait("Run", "long")]
public sealed class BenchTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_closed_loop_accounts_for_every_command()
    {
        var result = await HotStuffProcess.RunAsync(
            RunningCluster.Bound, "bench", "--duration", "2s", "--warmup", "0", "--outstanding", "200", "--payload", "100", "--durability",
            "memory",
            "--base-port", $"{FreePorts.BasePort()}", "--json", _directory.File("bench.json"));

        result.Succeeded();
        var json = JsonElement.Parse(await File.ReadAllTextAsync(_directory.File("bench.json")));
        Assert.Equal(100, json.GetProperty("payload").GetInt32());
        Assert.True(json.GetProperty("committed").GetInt64() >= 200);
        Assert.Equal(json.GetProperty("submitted").GetInt64(), json.GetProperty("committed").GetInt64());
        // A busy machine may answer nothing within two seconds. Without a warm-up the first commands count for the latency anyway.
        var measured = json.GetProperty("timeline").EnumerateArray().Sum(row => row.GetProperty("committed").GetInt64());
        Assert.Equal(measured / 2.0, json.GetProperty("throughput_rps").GetDouble());
        Assert.True(json.GetProperty("latency_ms").GetProperty("p50").GetDouble() > 0);
        Assert.Equal(4, json.GetProperty("nodes").GetArrayLength());
        var changed = json.GetProperty("changed_settings").EnumerateArray()
            .Select(item => $"{item.GetProperty("name")} = {item.GetProperty("value")} (default: {item.GetProperty("default")})").ToArray();
        Assert.Contains("hotstuff.durability = memory (default: fsync)", changed);
        Assert.Contains("genesis.checkpoints = whole (default: pages)", changed);
        Assert.Contains("ClientOptions.OverallTimeout = 60 s (default: 30 s)", changed);
        Assert.All(changed, line => Assert.Contains($"changed: {line}", result.Output, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_bench_says_so_exactly_when_the_program_is_not_precompiled()
    {
        const string Note = "not precompiled";
        string[] bench = ["bench", "--genesis", _directory.File("missing.json")];
        using var built = new PEReader(File.OpenRead(Path.Combine(HotStuffProcess.Folder, "HotStuff.Cluster.dll")));

        // The tests' own copy of the program is never precompiled, and the one in its folder is in CI.
        Assert.Contains(Note, (await InProcess.RunAsync(bench)).Output, StringComparison.Ordinal);
        Assert.Equal(
            built.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size == 0,
            (await HotStuffProcess.RunAsync(bench)).Output.Contains(Note, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_typed_bench_runs_the_counter_on_every_replica_and_accounts_for_every_command()
    {
        var result = await HotStuffProcess.RunAsync(
            RunningCluster.Bound, "bench", "--typed", "--replicas", "2", "--duration", "1s", "--warmup", "0", "--outstanding", "20",
            "--base-port", $"{FreePorts.BasePort()}", "--json", _directory.File("bench.json"));

        Assert.Contains("typed counter", result.Succeeded(), StringComparison.Ordinal);
        var json = JsonElement.Parse(await File.ReadAllTextAsync(_directory.File("bench.json")));
        Assert.True(json.GetProperty("committed").GetInt64() > 0);
        Assert.Equal(json.GetProperty("submitted").GetInt64(), json.GetProperty("committed").GetInt64());
        Assert.True(json.GetProperty("typed").GetBoolean());
    }

    [PlatformFact(Needs.Linux)]
    public async Task On_a_busy_machine_each_replica_has_a_session_of_its_own()
    {
        using var other = TestProcess.Start(new("/bin/sh", ["-c", "while :; do :; done & while :; do :; done"]));
        using var bench = HotStuffProcess.Start(
            "bench", "--replicas", "2", "--duration", "60s", "--durability", "memory", "--base-port", $"{FreePorts.BasePort()}");

        await Processes.LineWithAsync(bench.StandardOutput, "other programs keep");
        var files = (await Processes.LineWithAsync(bench.StandardOutput, "replicas run after")).Split("files in ")[1];

        var replicas = Processes.ChildrenOf(bench.Id);
        Assert.Equal(2, replicas.Count);
        Assert.All(replicas, replica => Assert.Equal(replica.Id, replica.Session));
        await Processes.SignalAsync(bench.Id, "INT");
        await bench.WaitForExitAsync().WaitAsync(RunningCluster.Bound);
        Assert.DoesNotContain(replicas, replica => Processes.IsRunning(replica.Id));
        Assert.False(Directory.Exists(files));
    }

    [Fact]
    public async Task An_open_loop_from_two_client_processes_sends_what_is_due_and_accounts_for_it()
    {
        var result = await HotStuffProcess.RunAsync(
            RunningCluster.Bound, "bench", "--rate", "300", "--clients", "3", "--client-processes", "2", "--duration", "2s", "--warmup", "1s", "--durability", "os",
            "--base-port", $"{FreePorts.BasePort()}", "--json", _directory.File("bench.json"), "--csv", _directory.File("bench.csv"), "--histogram", _directory.File("bench.hgrm"));

        result.Succeeded();
        var json = JsonElement.Parse(await File.ReadAllTextAsync(_directory.File("bench.json")));
        Assert.Equal(300, json.GetProperty("offered_rps").GetDouble());
        Assert.Equal(JsonValueKind.Null, json.GetProperty("outstanding").ValueKind);
        // Three seconds, however busy the machine is.
        Assert.Equal(900, json.GetProperty("submitted").GetInt64() + json.GetProperty("client_limit_rejected").GetInt64());
        Assert.Equal(json.GetProperty("submitted").GetInt64(), json.GetProperty("committed").GetInt64());
        Assert.Equal(2, json.GetProperty("client_use").GetArrayLength());
        Assert.Equal(2, json.GetProperty("timeline").GetArrayLength());
        Assert.All(json.GetProperty("nodes").EnumerateArray(), node => Assert.True(node.GetProperty("wire_bytes_per_command").GetProperty("peers_sent").GetDouble() > 0));
        Assert.All(json.GetProperty("nodes").EnumerateArray(), node => Assert.True(node.GetProperty("rss_peak_mb").GetDouble() >= node.GetProperty("rss_mb").GetDouble()));
        Assert.Equal(3, (await File.ReadAllLinesAsync(_directory.File("bench.csv"))).Length);
        Assert.Contains("Total count    =          600", await File.ReadAllTextAsync(_directory.File("bench.hgrm")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Clients_of_a_chain_with_authorities_show_their_rights()
    {
        var (genesis, grant, data) = (_directory.File("genesis.json"), _directory.File("grant"), _directory.File("data"));
        var authority = await NewKeyAsync("authority.key");
        (await HotStuffProcess.RunAsync(
            "keygen", "--replicas", "1", "--authorities", authority, "--base-port", $"{FreePorts.BasePort(1)}", "--out", _directory.Path)).Succeeded();
        (await HotStuffProcess.RunAsync(
            "grant", await NewKeyAsync("client.key"), "--authority", _directory.File("authority.key"), "--name", "bench", "--rights", "write",
            "--until", "2100-01-01", "--genesis", genesis, "--out", grant)).Succeeded();
        using var node = HotStuffProcess.Start("node", "--genesis", genesis, "--key", _directory.File("replica-0.key"), "--data", data);
        await Processes.LineWithAsync(node.StandardOutput, "ready");
        string[] bench = ["bench", "--genesis", genesis, "--duration", "1s", "--warmup", "0", "--client-processes", "1"];

        (await HotStuffProcess.RunAsync([.. bench, "--client-key", _directory.File("client.key"), "--grant", grant])).Succeeded();
        var refused = (await HotStuffProcess.RunAsync(bench)).FailedWith(1);

        Assert.EndsWith("--client-key and --grant are missing", refused, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Load_above_the_in_flight_limit_is_rejected_and_counted_without_failing_the_bench()
    {
        var result = await HotStuffProcess.RunAsync(
            RunningCluster.Bound, "bench", "--in-process", "--rate", "200000", "--max-outstanding", "50", "--duration", "1s", "--warmup", "0", "--replicas", "7",
            "--crashed", "2", "--delay", "5ms", "--durability", "memory", "--base-port", $"{FreePorts.BasePort(7)}", "--json", _directory.File("bench.json"));

        Assert.Contains("share one process", result.Succeeded(), StringComparison.Ordinal);
        var json = JsonElement.Parse(await File.ReadAllTextAsync(_directory.File("bench.json")));
        Assert.True(json.GetProperty("client_limit_rejected").GetInt64() > 100_000);
        Assert.Equal(json.GetProperty("submitted").GetInt64(), json.GetProperty("committed").GetInt64());
        Assert.Equal(5, json.GetProperty("nodes").EnumerateArray().Count(node => node.GetProperty("height").ValueKind == JsonValueKind.Number));
    }

    [Fact]
    public async Task A_bench_checks_linearizability_on_request()
    {
        var result = await HotStuffProcess.RunAsync(
            RunningCluster.Bound, "bench", "--check", "--duration", "2s", "--warmup", "0", "--outstanding", "64", "--kill-leader-at", "1s", "--timeout", "200ms",
            "--base-port", $"{FreePorts.BasePort()}", "--json", _directory.File("bench.json"));

        Assert.Contains("commands on 16 keys checked", result.Succeeded(), StringComparison.Ordinal);
        var json = JsonElement.Parse(await File.ReadAllTextAsync(_directory.File("bench.json")));
        Assert.True(json.GetProperty("linearizable").GetBoolean());
        Assert.Equal(json.GetProperty("submitted").GetInt64(), json.GetProperty("committed").GetInt64());
    }

    [Fact]
    public async Task A_bench_whose_leader_is_killed_still_accounts_for_every_command()
    {
        var result = await HotStuffProcess.RunAsync(
            RunningCluster.Bound, "bench", "--duration", "4s", "--warmup", "1s", "--outstanding", "100", "--kill-leader-at", "1s",
            "--base-port", $"{FreePorts.BasePort()}", "--json", _directory.File("bench.json"));

        Assert.Contains("killed in view", result.Succeeded(), StringComparison.Ordinal);
        var json = JsonElement.Parse(await File.ReadAllTextAsync(_directory.File("bench.json")));
        Assert.Single(json.GetProperty("nodes").EnumerateArray(), node => node.GetProperty("height").ValueKind == JsonValueKind.Null);
        Assert.True(json.GetProperty("timeouts").GetInt64() > 0);
    }

    private async Task<string> NewKeyAsync(string file)
    {
        var said = (await HotStuffProcess.RunAsync("client-key", _directory.File(file))).Succeeded();
        return said.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Single(word => word.Length == 64);
    }
}
