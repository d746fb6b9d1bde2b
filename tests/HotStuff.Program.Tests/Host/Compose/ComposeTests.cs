using System.Text.Json.Nodes;

namespace HotStuff.Host.Tests.Compose;

/// <summary>The Compose files, and the README's lines for them. docker/try-readme.sh runs those lines with real containers.</summary>
[Collection(nameof(Alone))]
public sealed class ComposeTests
{
    private const string Run = "docker compose run --rm ";

    [Theory]
    [InlineData("docker/docker-compose.yml")]
    [InlineData("templates/HotStuff.Templates/Service/compose.yaml")]
    [InlineData("samples/Settlement/compose.yaml")]
    public void No_killed_node_is_restarted_and_ports_are_published_only_on_loopback(string file)
    {
        var services = ComposeService.AllIn(file).Values.ToArray();

        Assert.All(services, service => Assert.Equal("no", service.Restart));
        Assert.All(services.SelectMany(service => service.Ports), port => Assert.StartsWith("127.0.0.1:", port, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("docker/docker-compose.yml")]
    [InlineData("templates/HotStuff.Templates/Service/compose.yaml")]
    [InlineData("samples/Settlement/compose.yaml")]
    public void Nodes_run_under_an_init_process_and_each_pulled_image_has_a_version(string file)
    {
        var services = ComposeService.AllIn(file).Values.ToArray();
        var built = services.Where(service => service.Build is not null).Select(service => service.Image).ToArray();

        Assert.All(services.Where(service => service.Ports.Count > 0 && built.Contains(service.Image)), node => Assert.True(node.Init));
        Assert.All(services.Select(service => service.Image).Except(built), image => Assert.Matches(@":v?\d+\.\d+\.\d+$", image));
    }

    [Theory]
    [InlineData("docker/docker-compose.yml")]
    [InlineData("templates/HotStuff.Templates/Service/compose.yaml")]
    public void Every_node_publishes_its_command_port_and_requires_a_token(string file)
    {
        var nodes = ComposeService.AllIn(file).Where(service => service.Key.Split('-')[0] is "replica" or "seed").ToArray();

        Assert.NotEmpty(nodes);
        foreach (var (_, node) in nodes)
        {
            Assert.Contains(node.Ports, port => port.EndsWith(":9110", StringComparison.Ordinal));
            Assert.Equal("0.0.0.0", node.Environment["HOTSTUFF__COMMANDS__HOST"]);
            Assert.NotEmpty(node.Environment["HOTSTUFF__COMMANDS__TOKEN_FILE"]);
        }
    }

    [PlatformFact(Needs.Linux)]
    [Trait("Run", "long")]
    public async Task The_Compose_file_forms_a_seed_node_cluster_in_which_no_member_can_stop_a_replica()
    {
        using var compose = new ComposeProcesses();
        await compose.UpAsync();
        await HasMembersAsync(compose, "seed-1", seeds: 2, replicas: 4);

        var foreign = await compose.RunAsync("replica-0 pbm replica-1:9110 --token-file /keys/commands.token hotstuff kill");
        (await compose.RunAsync("pbm seed-1:9110 cluster down -a replica-1:4053")).Succeeded();
        await HasMembersAsync(compose, "seed-1", seeds: 2, replicas: 3);
        (await compose.RunAsync("pbm cluster leave -a seed-2:4053")).Succeeded();

        Assert.Contains("grant", (await compose.RunAsync("replica-0 kv put a 1 --dir /keys")).FailedWith(1), StringComparison.Ordinal);
        Assert.Contains("the token is missing or wrong", foreign.FailedWith(2), StringComparison.Ordinal);
        await compose.Nodes["seed-2"].WaitForExitAsync().Soon();
        Assert.Equal(0, compose.Nodes["seed-2"].ExitCode);
        Assert.Contains("running", await compose.PbmAsync("replica-1", "hotstuff status"), StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Linux)]
    [Trait("Run", "long")]
    public async Task The_lines_of_the_README_inspect_the_cluster_and_kill_its_leader_with_pbm()
    {
        using var compose = new ComposeProcesses();
        await compose.UpAsync();
        await HasMembersAsync(compose, "replica-0", seeds: 2, replicas: 4);
        var before = JsonNode.Parse(await compose.PbmAsync("replica-0", "hotstuff view --json"))!;
        var leader = $"replica-{before["leader"]!.GetValue<string>()[1..]}";

        var results = new List<ProcessResult>();
        foreach (var line in Checkout.Read("README.md").Split('\n').Where(line => line.StartsWith(Run, StringComparison.Ordinal)))
            results.Add(await compose.RunAsync(line[Run.Length..].TrimEnd(' ', '&')));

        var output = string.Concat(results.SkipLast(1).Select(result => result.Succeeded()));
        Assert.Contains("Count: 6 nodes", output, StringComparison.Ordinal);
        Assert.Contains("1 of 4 replicas do not answer", results[^1].FailedWith(1), StringComparison.Ordinal);
        Assert.Equal([leader], compose.Nodes.Where(node => node.Value.HasExited).Select(node => node.Key));
        var after = JsonNode.Parse(await compose.PbmAsync(leader == "replica-0" ? "replica-1" : "replica-0", "hotstuff view --json"))!;
        Assert.True(after["view"]!.GetValue<long>() > before["view"]!.GetValue<long>());
    }

    private static Task HasMembersAsync(ComposeProcesses compose, string node, int seeds, int replicas) => Eventually.Holds(async () =>
        await compose.PbmAsync(node, "cluster show") is var shown
        && shown.AsSpan().Count("[seed] | up | reachable") == seeds
        && shown.AsSpan().Count("[replica] | up | reachable") == replicas);
}
