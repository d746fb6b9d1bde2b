using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Akka.Configuration;
using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.Operator;
using HotStuff.StateMachine;

namespace HotStuff.Host.Tests.Members;

/// <summary>The replicas of alpha, beta and delta run, and gamma's is down.</summary>
[Trait("Run", "long")]
public sealed class OwnerMonitoringTests : IAsyncLifetime, IDisposable
{
    private readonly Owners _owners = new();
    private readonly List<ReplicaNode> _nodes = [];
    private readonly ConcurrentQueue<string> _log = [];

    public async Task InitializeAsync()
    {
        var port = FreePorts.BasePort(4);
        foreach (var name in Owners.Names)
            await _owners.CreateAsync(name, "127.0.0.1", "--authority", "--base-port", $"{port++}");
        (await _owners.AssembleAsync(Owners.Names)).Succeeded();
        var genesis = Genesis.Load(_owners.Genesis);
        var settings = NodeSettings.From(ConfigurationFactory
            .ParseString("hotstuff { durability = memory, ops.enabled = off, recovery-timeout = 100 ms }")
            .WithFallback(NodeConfiguration.Reference));
        settings = settings with { Log = new ActorLog((_, text) => _log.Enqueue(text)) };
        foreach (var name in Owners.Names[..3])
        {
            (await _owners.CheckAsync(name)).Succeeded();
            var signer = ReplicaKeyFile.Load(_owners.FileOf(name, $"replica-{_nodes.Count}.key"), genesis);
            _nodes.Add(await ReplicaNode.StartAsync(settings, genesis, signer, new KeyValueStore()));
        }
    }

    public Task DisposeAsync() => Task.WhenAll(_nodes.Select(node => node.StopAsync()));

    public void Dispose() => _owners.Dispose();

    [Fact]
    public async Task The_last_line_of_a_node_that_fails_names_its_member_the_cause_and_the_next_step()
    {
        (await _owners.CheckAsync("gamma")).Succeeded();
        var (key, data, archive) = (_owners.FileOf("gamma", "replica-3.key"), _owners.FileOf("gamma", "data"), _owners.FileOf("gamma", "archive"));
        var node = HotStuffProcess.RunAsync("node", "--genesis", _owners.Genesis, "--key", key, "--data", data, "--archive", archive);
        await Eventually.Holds(() => node.IsCompleted || File.Exists(Path.Combine(data, "archive.id")));

        File.Delete(Path.Combine(archive, ".id"));

        Assert.Matches(@"^hotstuff: replica r3 \(gamma\) stopped: .*is not the archive.*Mount the", (await node).ErrorLines[^1]);
    }

    [Fact]
    public async Task Status_the_log_and_operator_commands_name_the_owners_of_a_halted_chain()
    {
        await Eventually.Holds(() => _log.Any(line => line.StartsWith("r1 (beta) at ", StringComparison.Ordinal)));
        var peers = await OperatorPalettes.Catalog.RunAsync(
            ["hotstuff", "peers"], new OperatorContext(_nodes[0], null!, () => { }), "here", CancellationToken.None);
        Assert.Matches("r3 +gamma ", string.Join('\n', ResultText.Lines(Assert.IsType<Operator.CommandResult>(peers))));

        _nodes[1].Pause();
        var file = _owners.FileOf("alpha", "status.json");
        var status = await Tool.RunAsync("status", "--genesis", _owners.Genesis, "--json", file);

        Assert.Contains("the chain is halted", status.FailedWith(1), StringComparison.Ordinal);
        Assert.Matches(@"(?s)^Halted: .*r1 \(beta\): an operator paused it.*r3 \(gamma\): no answer.*r3 \(gamma\) .*unreachable", status.Output);
        Assert.Matches(@"r3 \(gamma\): no answer \(.+\); if stopped, read the end of the log", status.Output);
        var gamma = JsonNode.Parse(await File.ReadAllTextAsync(file))![3]!;
        Assert.Equal("gamma no_answer halted", $"{gamma["member"]} {gamma["condition"]} {gamma["verdict"]}");
    }
}
