using System.Text.Json;

namespace HotStuff.Host.Tests.Running;

/// <summary>Tests <c>up</c> and <c>down</c>. Each test finds the cluster as another one left it, up or down.</summary>
[Trait("Run", "long")]
public sealed class LastingClusterTests(PlainClusterUnderTest cluster) : IClassFixture<PlainClusterUnderTest>
{
    [Fact]
    public async Task Data_survives_down_and_up()
    {
        (await cluster.UpAsync()).Succeeded();
        (await cluster.RunAsync("kv", "put", "kept", "yes")).Succeeded();

        Assert.Contains("4 of 4 replicas stopped", (await cluster.RunAsync("down")).Succeeded(), StringComparison.Ordinal);
        Assert.Contains("none of 4 replicas was running", (await cluster.RunAsync("down")).Succeeded(), StringComparison.Ordinal);
        Assert.Contains("4 of 4 replicas do not answer", (await cluster.RunAsync("status")).FailedWith(1), StringComparison.Ordinal);
        (await cluster.UpAsync()).Succeeded();

        Assert.Equal("yes", (await cluster.RunAsync("kv", "get", "kept")).Succeeded().Trim());
    }

    [Fact]
    public async Task Up_beside_another_up_succeeds_if_all_replicas_run()
    {
        (await cluster.UpAsync()).Succeeded();

        await using var held = new FileStream(cluster.File("up.lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);

        Assert.Contains("r3 running", (await cluster.UpAsync()).Succeeded(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_process_whose_folder_is_gone_counts_as_stopped()
    {
        using var process = new LastingProcess(cluster.File("gone/supervisor.pid"), TimeSpan.Zero, () => throw new InvalidOperationException());

        Assert.False(await process.StopAsync());
    }

    [Fact]
    public async Task Down_reports_a_running_replica_that_it_cannot_identify()
    {
        (await cluster.UpAsync()).Succeeded();
        var path = cluster.File("replica-3.pid");
        var pid = await File.ReadAllTextAsync(path);
        File.Delete(path);

        var down = await cluster.RunAsync("down");
        // The other tests share this cluster, so the file is restored before an assertion can fail.
        await File.WriteAllTextAsync(path, pid);

        Assert.Contains("replica r3 is running, but", down.FailedWith(1), StringComparison.Ordinal);
        Assert.Contains("1 of 4 replicas stopped", (await cluster.RunAsync("down")).Succeeded(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_second_up_starts_only_stopped_replicas_and_they_catch_up()
    {
        (await cluster.UpAsync()).Succeeded();
        Assert.DoesNotContain("started", (await cluster.UpAsync()).Succeeded(), StringComparison.Ordinal);
        Processes.Kill(cluster.PidOf(2));
        (await cluster.RunAsync("kv", "put", "while", "away")).Succeeded();

        var output = (await cluster.UpAsync()).Succeeded();

        Assert.Contains("r2 started", output, StringComparison.Ordinal);
        Assert.Contains("r1 running", output, StringComparison.Ordinal);
        // One more command, so that the replica learns of what it missed.
        (await cluster.RunAsync("kv", "put", "back", "again")).Succeeded();
        await HasHeightOfTheOthersAsync(2);
    }

    [Fact]
    public async Task A_busy_port_of_one_replica_keeps_no_others_from_running()
    {
        (await cluster.RunAsync("down")).Succeeded();
        var port = Crypto.Genesis.Load(cluster.File("genesis.json")).Validators[3].Address.Ports.Http;
        using var busy = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, port);
        busy.Start();

        Assert.Contains($"port {port} (HTTP of r3) is in use", (await cluster.UpAsync()).FailedWith(1), StringComparison.Ordinal);
        (await cluster.RunAsync("kv", "put", "three", "run")).Succeeded();
    }

    [Fact]
    public async Task Replicas_that_cannot_start_keep_no_others_from_running_unless_they_are_more_than_f()
    {
        (await cluster.RunAsync("down")).Succeeded();
        File.Move(cluster.File("replica-3.key"), cluster.File("away"));

        Assert.Contains($"replica r3 stopped: {cluster.File("replica-3.key")}", (await cluster.UpAsync()).FailedWith(1), StringComparison.Ordinal);
        (await cluster.RunAsync("kv", "put", "three", "run")).Succeeded();

        (await cluster.RunAsync("down")).Succeeded();
        File.Move(cluster.File("replica-2.key"), cluster.File("away-2"));
        (await cluster.UpAsync()).FailedWith(1);
        Assert.Empty(Directory.GetFiles(cluster.Path, "*.pid"));
        Assert.Contains("4 of 4 replicas do not answer", (await cluster.RunAsync("status")).FailedWith(1), StringComparison.Ordinal);

        File.Move(cluster.File("away"), cluster.File("replica-3.key"));
        File.Move(cluster.File("away-2"), cluster.File("replica-2.key"));
    }

    [PlatformFact(Needs.Unix)]
    public async Task A_replica_that_is_being_stopped_is_started_again()
    {
        (await cluster.UpAsync()).Succeeded();
        await Processes.SignalAsync(cluster.PidOf(1), "TERM");

        var said = (await cluster.UpAsync()).Succeeded();
        Assert.True(said.Contains("r1 started", StringComparison.Ordinal), said);
    }

    [PlatformFact(Needs.Unix)]
    public async Task A_node_stops_cleanly_on_SIGTERM()
    {
        (await cluster.RunAsync("down")).Succeeded();
        using var node = HotStuffProcess.Start(
            "node", "--config", cluster.File("node.conf"), "--genesis", cluster.File("genesis.json"), "--key", cluster.File("replica-0.key"),
            "--data", Path.Combine(cluster.Path, "data", "replica-0"));
        await Processes.LineWithAsync(node.StandardOutput, "ready");

        await Processes.SignalAsync(node.Id, "TERM");

        await node.StandardOutput.ReadToEndAsync().WaitAsync(RunningCluster.Bound);
        await node.WaitForExitAsync().WaitAsync(RunningCluster.Bound);
        Assert.Equal(0, node.ExitCode);
    }

    private async Task HasHeightOfTheOthersAsync(int replica)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (true)
        {
            (await cluster.RunAsync("status", "--json", cluster.File("status.json"))).Succeeded();
            var heights = JsonElement.Parse(await File.ReadAllTextAsync(cluster.File("status.json"), timeout.Token))
                .EnumerateArray().Select(node => node.GetProperty("height").GetInt64()).ToArray();
            if (heights[replica] > 0 && heights.Max() - heights[replica] <= 1)
                return;
            await Task.Delay(200, timeout.Token);
        }
    }
}
