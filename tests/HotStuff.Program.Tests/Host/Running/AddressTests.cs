using HotStuff.Operator;

namespace HotStuff.Host.Tests.Running;

/// <summary>Replicas on IPv6, whose keys are generated beforehand.</summary>
[Trait("Run", "long")]
public sealed class AddressTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => RunAsync("down");

    public void Dispose() => _directory.Dispose();

    [PlatformFact(Needs.IPv6)]
    public async Task A_cluster_on_IPv6_commits_and_its_operators_see_all_members()
    {
        var basePort = FreePorts.BasePort();
        var keygen = await Tool.RunAsync(
            "keygen", "--hosts", "::1,[::1],::1,0:0:0:0:0:0:0:1", "--base-port", $"{basePort}", "--out", _directory.Path);
        keygen.Succeeded();
        await File.WriteAllTextAsync(
            _directory.File("node.conf"),
            "hotstuff { durability = memory, http.host = \"::1\", commands.host = \"[::1]\" }");

        var started = (await RunAsync("up")).Succeeded();

        Assert.Contains($"clients [::1]:{basePort + 203}, operator commands [::1]:{basePort + 403}, ", started, StringComparison.Ordinal);
        Assert.Contains($"page http://[::1]:{basePort + 303}/,", started, StringComparison.Ordinal);
        (await RunAsync("kv", "put", "colour", "green")).Succeeded();
        Assert.Equal("green\n", (await RunAsync("kv", "get", "colour")).Succeeded());
        Assert.Contains($"[::1]:{basePort + 200}", (await RunAsync("status")).Succeeded(), StringComparison.Ordinal);
        var peers = (await Tool.RunAsync("pbm", $"[::1]:{basePort + 400}", "hotstuff", "peers")).Succeeded();
        Assert.Contains("3 of 3 are authenticated", peers, StringComparison.Ordinal);

        await HasMembersAsync(basePort + 400, 4);
        var members = (await Tool.RunAsync("pbm", $"[::1]:{basePort + 400}", "cluster", "show")).Succeeded();
        Assert.Contains($"akka.tcp://ops@[::1]:{basePort + 3} | [replica] | up | reachable", members, StringComparison.Ordinal);
    }

    private static async Task HasMembersAsync(int port, int count)
    {
        var began = TimeProvider.System.GetTimestamp();
        while (true)
        {
            await using var client = await CommandClient.ConnectAsync(new CommandEndpoint("::1", port));
            var members = (await client.RunAsync(["cluster", "show"], _ => Assert.Fail("there were lines")))!.Data.AsArray();
            if (members.Count == count && members.All(member => member!["status"]!.GetValue<string>() == "up"))
                return;
            Assert.True(TimeProvider.System.GetElapsedTime(began) < TimeSpan.FromSeconds(60), $"there are {members.Count} members");
            await Task.Delay(TimeSpan.FromMilliseconds(50));
        }
    }

    private Task<ProcessResult> RunAsync(params string[] arguments) =>
        Tool.RunAsync(RunningCluster.Bound, [.. arguments, "--dir", _directory.Path]);
}
