using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>A process with the keys of an abandoned draft can connect at a replica's address, but cannot vote.</summary>
[Trait("Run", "long")]
public sealed class WrongKeyTests
{
    [Theory]
    [InlineData(TlsMode.Off)]
    [InlineData(TlsMode.Required)]
    public async Task A_validator_that_restarts_with_a_wrong_key_does_not_complete_a_quorum(TlsMode tls)
    {
        await using var nodes = new TestNodes(2) { Tls = tls };
        var node = await nodes.StartAsync(0);
        await nodes.StartAsync(1);
        await Eventually.Holds(async () => (await node.ReportAsync(withDigest: false, default)).Status.PeersProven == 1);
        var abandoned = nodes.Rotate(node.Configuration, 1);
        var wrong = ReplicaKeyFile.Load(RenewedKeyFile.NameOf(nodes.SaveKeys(1)), abandoned.Configuration);
        await nodes.Nodes[1].StopAsync();

        await nodes.StartAsync(1, SettingsFor(nodes, abandoned), signer: _ => wrong);
        await WhenConnectedAsync(node, abandoned);

        var report = await node.ReportAsync(withDigest: false, default);
        Assert.Equal(0, report.Status.PeersProven);
        Assert.Equal(ReplicaCondition.TooFewPeers, NodeHealth.Of(node, report).Findings[0].Code);
    }

    [Theory]
    [InlineData(TlsMode.Off)]
    [InlineData(TlsMode.Required)]
    public async Task An_epoch_waits_until_its_new_validator_runs_with_the_right_key(TlsMode tls)
    {
        await using var nodes = new TestNodes(1) { Tls = tls };
        var node = await nodes.StartAsync(0);
        var abandoned = nodes.Draft(node.Configuration, 0, 1);
        var next = nodes.Draft(node.Configuration, 0, 1);
        _ = node.Propose(next);

        await nodes.StartAsync(1, SettingsFor(nodes, abandoned));
        await WhenConnectedAsync(node, next);

        Assert.Equal(Obstacles.NewValidators, node.Propose(next)?.Obstacles);

        // The third key is that of replica 1 in the second draft.
        await nodes.Nodes[1].StopAsync();
        await nodes.StartAsync(2, SettingsFor(nodes, next));
        await Eventually.Holds(() => node.Propose(next) is null);
        await Eventually.Holds(() => next.Describes(node.Configuration));
    }

    [Theory]
    [InlineData(TlsMode.Off)]
    [InlineData(TlsMode.Required)]
    public async Task A_new_validator_accepts_the_keys_that_its_epoch_will_replace(TlsMode tls)
    {
        await using var nodes = new TestNodes(1) { Tls = tls };
        var keyFile = nodes.SaveKeys(0);
        var node = await nodes.StartAsync(0);
        var joining = nodes.Draft(node.Configuration, 0, 1).Configuration.Validators[1];
        var renewed = nodes.Rotate(node.Configuration, 0).Configuration;
        var next = nodes.Approve(NextEpoch.Draft(node.Configuration, [renewed.Validators[0], joining]))
            .Approve(ReplicaKeyFile.Load(RenewedKeyFile.NameOf(keyFile), renewed));

        var joined = await nodes.StartAsync(1, SettingsFor(nodes, next));

        await Eventually.Holds(() => node.Propose(next) is null);
        await Eventually.Holds(() => next.Describes(joined.Configuration));
    }

    private static string SettingsFor(TestNodes nodes, NextEpoch draft)
    {
        var file = Path.Combine(nodes.Directory, $"{draft.Digest}.json");
        draft.Save(file);
        return $"next-epoch-file = {HoconPath.Quote(file)}";
    }

    private static Task WhenConnectedAsync(IOperatedNode node, NextEpoch draft) => Eventually.Holds(
        () => ConsensusSystem.IsConnected(node.ConsensusSystem, NodeEpochs.PeerAddressOf(draft.Configuration.Validators[1])));
}
