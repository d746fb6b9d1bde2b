using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>A node is also linked to replicas that cannot vote in its epoch.</summary>
[Trait("Run", "long")]
public sealed class ReadinessTests
{
    [Fact]
    public async Task A_removed_validator_that_keeps_running_does_not_complete_a_quorum()
    {
        await using var nodes = new TestNodes(3);
        for (var i = 0; i < 3; i++)
            await nodes.StartAsync(i);
        var next = nodes.Draft(nodes.Nodes[0].Configuration, 0, 1);
        await Eventually.Holds(() => nodes.Nodes[0].Propose(next) is null);
        await Eventually.Holds(() => next.Describes(nodes.Nodes[0].Configuration));

        await nodes.Nodes[1].StopAsync();

        await AssertNoQuorumWithAsync(nodes.Nodes[0], new ReplicaId(2));
    }

    [Fact]
    public async Task An_epoch_change_is_pending_work_until_its_epoch_begins()
    {
        await using var nodes = new TestNodes(2);
        var (node, other) = (await nodes.StartAsync(0), await nodes.StartAsync(1));
        var next = nodes.Draft(node.Configuration, TestNodes.Limits with { MaxSessions = 7 });
        other.Pause();

        await Eventually.Holds(() => node.Propose(next) is null);

        await Eventually.Holds(async () => (await node.ReportAsync(false, default)).Status.PendingCommands == 1);
        other.Resume();
        await Eventually.Holds(async () => (await node.ReportAsync(false, default)).Status is { PendingCommands: 0, Epoch.Number: 1 });
    }

    [Fact]
    public async Task An_invited_replica_does_not_complete_a_quorum()
    {
        await using var nodes = new TestNodes(2);
        for (var i = 0; i < 2; i++)
            await nodes.StartAsync(i);
        var invitation = nodes.Unapproved(nodes.Draft(nodes.Nodes[0].Configuration, 0, 1, 2));
        var file = Path.Combine(nodes.Directory, "next.json");
        invitation.Save(file);
        _ = nodes.Nodes[0].Propose(invitation);
        await nodes.StartAsync(2, $"next-epoch-file = {HoconPath.Quote(file)}");

        await nodes.Nodes[1].StopAsync();

        await AssertNoQuorumWithAsync(nodes.Nodes[0], new ReplicaId(2));
    }

    [Fact]
    public async Task The_live_page_stops_counting_a_validator_that_has_stopped()
    {
        await using var nodes = new TestNodes(2);
        IOperatedNode node = await nodes.StartAsync(0);
        await nodes.StartAsync(1);
        using var bound = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        await using var frames = node.Feed.WatchAsync(bound.Token).SkipWhile(frame => frame.Peers == 0).GetAsyncEnumerator();
        Assert.True(await frames.MoveNextAsync());

        await nodes.Nodes[1].StopAsync();

        while (frames.Current.Peers > 0)
            Assert.True(await frames.MoveNextAsync());
    }

    private static async Task AssertNoQuorumWithAsync(ReplicaNode node, ReplicaId onlyPeer)
    {
        await Eventually.Holds(async () => (await node.ReportAsync(withDigest: false, default)).Connected.SequenceEqual([onlyPeer]));

        var report = await node.ReportAsync(withDigest: false, default);

        Assert.Equal(0, report.Status.PeersProven);
        Assert.Equal(ReplicaCondition.TooFewPeers, NodeHealth.Of(node, report).Findings[0].Code);
    }
}
