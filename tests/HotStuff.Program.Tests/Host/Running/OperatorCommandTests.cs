using System.Globalization;
using System.Text.Json;
using HotStuff.Cluster;
using HotStuff.Operator;

namespace HotStuff.Host.Tests.Running;

/// <summary>Operator commands on a cluster that keeps running.</summary>
[Collection(RunningCluster.Name)]
[Trait("Run", "long")]
public sealed class OperatorCommandTests(ClusterUnderTest cluster)
{
    [Fact]
    public async Task A_script_of_commands_inspects_a_node()
    {
        await HasMembersAsync(2, 4);
        var script = await LinesAsync(
            2, "# a comment", "cluster show", "cluster status", "actor count", "actor hierarchy -s akka://hotstuff/user -d 1", "log level", "hotstuff status", "hotstuff peers",
            "hotstuff blocks -n 3", "hotstuff mempool", "hotstuff evidence", "exit", "nonsense");
        var output = script.Succeeded();

        var version = typeof(ReplicaNode).Assembly.GetName().Version!.ToString(3);
        Assert.Contains($"ops@127.0.0.1:{cluster.BasePort + 3} | [replica] | up | reachable | {version}", output, StringComparison.Ordinal);
        Assert.Contains("akka://hotstuff/user/replica      crypto: ", output, StringComparison.Ordinal);
        Assert.Contains("replica            r2\n", output, StringComparison.Ordinal);
        Assert.Contains("3 of 3 are authenticated", output, StringComparison.Ordinal);
        Assert.Contains("no replica has contradicted itself", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failed_command_prints_one_line_and_sets_the_exit_code()
    {
        Assert.Equal("hotstuff: r1 is not paused", (await RunAsync(1, "hotstuff", "resume")).FailedWith(1));
        Assert.Equal("hotstuff: -n is '0'; allowed: a whole number from 1 to 1000", (await RunAsync(1, "hotstuff", "blocks", "-n", "0")).FailedWith(2));
        var script = await LinesAsync(1, "hotstuff resume", "log level");
        Assert.Equal("hotstuff: r1 is not paused", script.FailedWith(1));
        Assert.Equal("info\n", script.Output);
    }

    [PlatformFact(Needs.Unix)]
    public async Task The_log_tail_shows_operator_commands()
    {
        using var tail = HotStuffProcess.Start("pbm", Address(3), "log", "tail", "-n", "0");
        var seen = Processes.LineWithAsync(tail.StandardOutput, "log level info");
        await Eventually.Holds(async () =>
        {
            await AskAsync(3, "log level info");
            return seen.IsCompleted;
        });
        Assert.Contains("INF r3 operator at 127.0.0.1:", await seen, StringComparison.Ordinal);

        await Processes.SignalAsync(tail.Id, "INT");
        await tail.WaitForExitAsync().WaitAsync(RunningCluster.Bound);
        Assert.Equal(0, tail.ExitCode);
    }

    [Fact]
    public async Task A_quorum_that_gives_up_its_view_changes_it()
    {
        (await cluster.RunAsync("kv", "put", "before", "it")).Succeeded();
        var timeouts = await NumberAsync(0, "timeouts");
        var view = await NumberAsync(0, "view");

        for (var replica = 0; replica < 4; replica++)
            Assert.StartsWith($"r{replica} gives up view ", (await AskAsync(replica, "hotstuff timeout now")).Data[0]!.GetValue<string>(), StringComparison.Ordinal);

        await Eventually.Holds(async () => await NumberAsync(0, "timeouts") > timeouts);
        await Eventually.Holds(async () => await NumberAsync(0, "view") > view);
        (await cluster.RunAsync("kv", "put", "after", "it")).Succeeded();
    }

    [Fact]
    public async Task Another_epoch_begins_when_operators_of_a_quorum_approve_it_through_their_nodes()
    {
        var epoch = (await AskAsync(0, "epoch status")).Data["epoch"]!.GetValue<long>();
        await AskAsync(0, "epoch draft --leaders shuffled");
        for (var replica = 0; replica < 3; replica++)
            await AskAsync(replica, $"epoch approve epoch-{epoch + 1}.json");

        Assert.Equal(
            $"epoch {epoch + 1} was submitted; 'epoch status' shows when it has begun\n",
            await PbmAsync(3, "epoch", "submit", $"epoch-{epoch + 1}.json"));

        await Eventually.Holds(async () => (await AskAsync(1, "epoch status")).Data["epoch"]!.GetValue<long>() == epoch + 1);
        (await cluster.RunAsync("kv", "put", "next", "epoch")).Succeeded();
    }

    [Fact]
    public async Task A_paused_replica_is_left_behind_and_catches_up()
    {
        Assert.Contains("r2 is paused", await PbmAsync(2, "hotstuff", "pause"), StringComparison.Ordinal);
        (await cluster.RunAsync("kv", "put", "while", "paused")).Succeeded();
        var height = 0L;
        foreach (var replica in (int[])[0, 1, 3])
            height = Math.Max(height, await NumberAsync(replica, "executedHeight"));
        Assert.True(await NumberAsync(2, "executedHeight") < height);
        Assert.Equal("paused", (await AskAsync(2, "hotstuff status")).Data["state"]!.GetValue<string>());

        Assert.Contains("r2 takes part again", await PbmAsync(2, "hotstuff", "resume"), StringComparison.Ordinal);

        (await cluster.RunAsync("kv", "put", "after", "pause")).Succeeded();
        await Eventually.Holds(async () => await NumberAsync(2, "executedHeight") >= height);
    }

    [Fact]
    public async Task A_node_leaves_the_management_cluster_under_load_without_affecting_clients()
    {
        await HasMembersAsync(3, 4);
        var load = Tool.RunAsync(
            RunningCluster.Bound, "bench", "--genesis", cluster.File("genesis.json"), "--duration", "3s", "--warmup", "0", "--outstanding", "50");

        Assert.Contains("has left; consensus continues", await PbmAsync(3, "cluster", "leave"), StringComparison.Ordinal);
        await HasMembersAsync(0, 3);
        Assert.Equal("hotstuff: this node is not in the management cluster; use 'cluster join' to join it", (await RunAsync(3, "cluster", "show")).FailedWith(1));

        var report = (await load).Succeeded();
        Assert.Contains("0 lost, 0 duplicated", report, StringComparison.Ordinal);
        await AskAsync(3, "cluster join");
        await HasMembersAsync(0, 4);
    }

    [Fact]
    public async Task The_leader_is_killed_at_once_and_the_others_continue()
    {
        (await cluster.RunAsync("kv", "put", "first", "x")).Succeeded();
        var leader = int.Parse(JsonElement.Parse(await PbmAsync(0, "hotstuff", "leader", "--json")).GetProperty("leader").GetString()![1..], CultureInfo.InvariantCulture);
        var process = cluster.PidOf(leader);

        Assert.Equal($"r{leader} is terminating\n", await PbmAsync(leader, "hotstuff", "kill"));

        await Processes.AllEndedAsync([process]);
        (await cluster.RunAsync("kv", "put", "second", "x")).Succeeded();
        Assert.Contains($"r{leader} started", (await cluster.UpAsync()).Succeeded(), StringComparison.Ordinal);
        await HasMembersAsync(leader, 4);
    }

    private string Address(int replica) => $"127.0.0.1:{cluster.BasePort + 400 + replica}";

    private Task<ProcessResult> RunAsync(int replica, params string[] command) => Tool.RunAsync(["pbm", Address(replica), .. command]);

    private async Task<string> PbmAsync(int replica, params string[] command) => (await RunAsync(replica, command)).Succeeded();

    /// <summary>Sends the command from this process, which is cheaper than starting one.</summary>
    private async Task<CommandResult> AskAsync(int replica, string command)
    {
        await using var client = await CommandClient.ConnectAsync(new CommandEndpoint("127.0.0.1", cluster.BasePort + 400 + replica));
        return (await client.RunAsync(CommandWords.Split(command), _ => Assert.Fail("there were lines")))!;
    }

    private async Task<long> NumberAsync(int replica, string field) => (await AskAsync(replica, "hotstuff status")).Data[field]!.GetValue<long>();

    private Task HasMembersAsync(int replica, int members) => Eventually.Holds(async () =>
    {
        try
        {
            return (await AskAsync(replica, "cluster show")).Data.AsArray() is var shown
                && shown.Count == members && shown.All(member => member!["status"]!.GetValue<string>() == "up" && member["reachability"]!.GetValue<string>() == "reachable");
        }
        catch (CommandProblemException problem) when (problem.Message.Contains("not in the management cluster", StringComparison.Ordinal))
        {
            // A restarted node is ready before it has joined.
            return false;
        }
    });

    /// <summary>Commands as lines of standard input.</summary>
    private async Task<ProcessResult> LinesAsync(int replica, params string[] lines)
    {
        using var process = HotStuffProcess.Start("pbm", Address(replica));
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        await process.StandardInput.WriteAsync(string.Join('\n', lines));
        process.StandardInput.Close();
        await process.WaitForExitAsync().WaitAsync(RunningCluster.Bound);
        return new ProcessResult(process.ExitCode, await output, await error);
    }
}
