
namespace HotStuff.Released.Tests;

/// <summary>What scripts read of the files that <c>--json</c> writes.</summary>
public sealed class ReportTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(3);

    [Fact]
    [Trait("Run", "long")]
    public async Task Reports_about_a_running_cluster_have_the_keys_they_had()
    {
        using var directory = new TemporaryDirectory();
        var cluster = directory.File("cluster");
        var offered = new List<string>();
        var up = await HotStuffProcess.RunAsync(Bound, "up", "--dir", cluster, "--base-port", $"{FreePorts.BasePort()}");
        up.Succeeded();
        try
        {
            foreach (var command in (string[])["kv put colour green", "kv get colour", "kv scan", "status", "epoch status"])
                offered.AddRange(await ReportAsync(directory, command, command.Split(' ')[0], "--dir", cluster));
            var bench = "bench --rate 100 --duration 1.5s --warmup 0.5s";
            offered.AddRange(await ReportAsync(directory, bench, "bench", "--genesis", $"{cluster}/genesis.json"));
        }
        finally
        {
            await HotStuffProcess.RunAsync(Bound, "down", "--dir", cluster);
        }

        // Of four honest replicas there is none.
        var evidence = new EvidenceCommand.EvidenceReport(0, "two votes", 1, [1], Proven: true, "00");
        offered.AddRange(JsonKeys.Of(JsonReport.ToText(new[] { evidence })).Select(key => $"evidence {key}"));
        ReleasedList.Holds("reports-of-a-cluster.txt", offered);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Reports_of_runs_have_the_keys_they_had()
    {
        using var directory = new TemporaryDirectory();
        ReleasedList.Holds("reports-of-runs.txt",
        [
            .. await ReportAsync(directory, $"demo --requests 10 --kill none --replicas 1 --base-port {FreePorts.BasePort()}", "demo"),
            .. await ReportAsync(directory, "simulate --seeds 1..2", "simulate"),
        ]);
    }

    private static async Task<IEnumerable<string>> ReportAsync(
        TemporaryDirectory directory, string arguments, string name, params string[] paths)
    {
        var file = directory.File("report.json");
        (await HotStuffProcess.RunAsync(Bound, [.. arguments.Split(' '), .. paths, "--json", file])).Succeeded();
        return JsonKeys.Of(await File.ReadAllTextAsync(file)).Select(key => $"{name} {key}");
    }
}
