using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests.Running;

/// <summary>A cluster whose replicas all have their keys in signer processes.</summary>
[Trait("Run", "long")]
public sealed class SignerTests : IAsyncLifetime
{
    private const int Replicas = 4;

    private readonly TemporaryDirectory _directory = new();
    private readonly TestProcess?[] _signers = new TestProcess?[Replicas];
    private readonly TestProcess?[] _nodes = new TestProcess?[Replicas];

    private string GenesisFile => _directory.File("genesis.json");

    public async Task InitializeAsync()
    {
        var keygen = await Tool.RunAsync(
            "keygen", "--replicas", $"{Replicas}", "--base-port", $"{FreePorts.BasePort()}", "--out", _directory.Path);
        keygen.Succeeded();
        await File.WriteAllTextAsync(_directory.File("node.conf"), PlainClusterUnderTest.Settings);
        for (var replica = 0; replica < Replicas; replica++)
            StartSigner(replica);
    }

    public Task DisposeAsync()
    {
        foreach (var process in _nodes.Concat(_signers))
            process?.Dispose();

        _directory.Dispose();
        return Task.CompletedTask;
    }

    [Fact]
    public async Task Signers_and_nodes_are_killed_and_commands_continue()
    {
        await StartNodesAsync();
        await CountAsync(1);

        Kill(_signers, 1);
        await CountAsync(2);
        var status = await Tool.RunAsync("status", "--genesis", GenesisFile);
        Assert.Contains("r1: waiting for the signer; start it", status.Output, StringComparison.Ordinal);
        StartSigner(1);
        Kill(_nodes, 2);
        await CountAsync(3);
        StartNode(2);
        await ReadyAsync(2);

        foreach (var replica in Enumerable.Range(0, Replicas))
            Kill(_signers, replica);
        var waiting = CountAsync(4);
        foreach (var replica in Enumerable.Range(0, Replicas))
            StartSigner(replica);
        await waiting;

        var observer = new ClusterObserver(Genesis.Load(GenesisFile));
        var replicas = Enumerable.Range(0, Replicas).Select(index => new ReplicaId(index)).ToArray();
        var answers = await observer.SettleAsync(RunningCluster.Bound, CancellationToken.None, replicas);
        Assert.True(observer.IsConsistent(answers));
        Assert.All(answers, answer => Assert.Equal((4, 0), (answer!.CommandsExecuted, answer.EvidenceCount)));
    }

    [Fact]
    public async Task A_node_that_was_taken_over_cannot_make_its_replica_vote_twice()
    {
        var refused = Processes.LineWithAsync(_signers[3]!.StandardOutput, "refused: vote");
        await StartNodesAsync("--misbehave", "double-vote");

        for (var count = 1; !refused.IsCompleted; count++)
            await CountAsync(count);

        Assert.Contains("the replica has voted in this view or a later one", await refused, StringComparison.Ordinal);
        var observer = new ClusterObserver(Genesis.Load(GenesisFile));
        var answers = (await observer.AskChainAsync(includeDigest: false, CancellationToken.None)).Replicas;
        Assert.All(answers.Take(3), answer => Assert.Equal(0, answer!.EvidenceCount));
    }

    [PlatformFact(Needs.Linux)]
    public async Task The_status_names_a_signer_that_hangs_and_its_replica_continues_with_it()
    {
        const int Continue = 18;
        const int Stop = 19;
        await StartNodesAsync();

        _signers[1]!.Signal(Stop);
        await CountAsync(1);
        await Eventually.Holds(async () => (await Tool.RunAsync("status", "--genesis", GenesisFile)).Output
            .Contains("r1: waiting for the signer", StringComparison.Ordinal));

        _signers[1]!.Signal(Continue);
        Kill(_nodes, 2);
        await CountAsync(2);
    }

    private static void Kill(TestProcess?[] processes, int replica)
    {
        processes[replica]!.Dispose();
        processes[replica] = null;
    }

    private async Task CountAsync(int expected)
    {
        var counted = await Tool.RunAsync(RunningCluster.Bound, "kv", "incr", "count", "1", "--genesis", GenesisFile);
        Assert.Equal($"{expected}", counted.Succeeded().Trim());
    }

    private async Task StartNodesAsync(params string[] ofLast)
    {
        for (var replica = 0; replica < Replicas; replica++)
            StartNode(replica, replica == Replicas - 1 ? ofLast : []);
        for (var replica = 0; replica < Replicas; replica++)
            await ReadyAsync(replica);
    }

    private Task ReadyAsync(int replica) => Processes.LineWithAsync(_nodes[replica]!.StandardOutput, "ready");

    private string AddressOf(int replica) => $"unix:{_directory.File($"{replica}.sock")}";

    private void StartSigner(int replica) => _signers[replica] = HotStuffProcess.Start(
        "signer",
        "--genesis", GenesisFile,
        "--key", _directory.File($"replica-{replica}.key"),
        "--record", _directory.File($"signer-{replica}"),
        "--listen", AddressOf(replica));

    private void StartNode(int replica, params string[] further) => _nodes[replica] = HotStuffProcess.Start(
    [
        "node", "--config", _directory.File("node.conf"), "--genesis", GenesisFile, "--signer", AddressOf(replica),
        "--data", _directory.File($"data-{replica}"), .. further,
    ]);
}
