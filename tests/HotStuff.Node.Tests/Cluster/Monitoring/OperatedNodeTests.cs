using Akka.Actor;

namespace HotStuff.Cluster.Tests;

/// <summary>Real nodes over loopback, inspected and controlled by an operator.</summary>
public sealed class OperatedNodeTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    [Fact]
    [Trait("Run", "long")]
    public async Task A_node_reports_its_status_peers_and_blocks()
    {
        await using var nodes = new TestNodes(4);
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i);
        await using var client = await nodes.ConnectAsync();
        await client.SubmitAsync(KeyValueCommand.Put("k"u8, "v"u8), CancellationToken.None);
        IOperatedNode node = nodes.Nodes[2];
        using var bound = new CancellationTokenSource(Bound);

        await Eventually.Holds(async () => (await node.PeersAsync(bound.Token)).Links.Count(link => link.Proven) == 3);
        await Eventually.Holds(async () =>
            (await node.ReportAsync(withDigest: true, bound.Token)).Status is { CommandsExecuted: 1, StateDigest: not null });
        var blocks = node.Blocks(IOperatedNode.MaxBlocks);
        Assert.Equal(blocks.Select(block => block.Height.Number).Order().Reverse(), blocks.Select(block => block.Height.Number));
        Assert.Equal(1, Assert.Single(blocks, block => block.Commands > 0).Commands);
        Assert.Contains(blocks, block => block.State == BlockState.Committed);
        Assert.All(blocks.Zip(blocks.Skip(1)).Where(pair => pair.Second.State == BlockState.Committed), pair => Assert.Equal(pair.Second.Id, pair.First.Parent));
        Assert.Single(node.Blocks(1));

        await Eventually.Holds(async () => await HealthAsync() == (VerdictCode.Healthy, 1));
        await nodes.Nodes[3].StopAsync();
        await Eventually.Holds(async () => await HealthAsync() == (VerdictCode.Degraded, 0));

        async Task<(VerdictCode, int)> HealthAsync()
        {
            var verdict = NodeHealth.Of(node, await node.ReportAsync(withDigest: false, bound.Token)).Verdict;
            return (verdict.Code, verdict.Tolerates);
        }
    }

    [Theory]
    [InlineData("snapshots")]
    [InlineData("sync/blocks")]
    public async Task An_actor_that_serves_peers_from_the_disk_has_a_bounded_mailbox(string path)
    {
        await using var nodes = new TestNodes(1);
        await nodes.StartAsync(0);
        var system = ((IOperatedNode)nodes.Nodes[0]).ConsensusSystem;
        // An actor creates its children when it starts, which is before it answers.
        await system.ActorSelection("/user/sync").ResolveOne(Bound);

        var actor = (ActorRefWithCell)await system.ActorSelection($"/user/{path}").ResolveOne(Bound);

        Assert.Equal(ConsensusSystem.Mailbox, actor.Underlying.Props.Mailbox);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_watcher_at_one_node_sees_a_forced_view_change_on_all_replicas()
    {
        await using var nodes = new TestNodes(4);
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, "ops.enabled = on");
        using var bound = new CancellationTokenSource(Bound);
        var seen = new List<FeedFrame>();
        var asked = false;
        await foreach (var frame in ((IOperatedNode)nodes.Nodes[0]).Feed.WatchAsync(bound.Token))
        {
            seen.Add(frame);
            if (!asked && seen.Select(one => one.Replica).Distinct().Count() == 4)
            {
                asked = true;
                foreach (var node in nodes.Nodes.Values)
                    node.GiveUpView();
            }

            if (asked && seen.SelectMany(one => one.Occurrences.Select(occurrence => (one.Replica, occurrence.Kind))).Distinct().Count(one => one.Kind == "viewChanged") == 4)
                break;
        }

        Assert.Contains(seen.SelectMany(frame => frame.Occurrences), occurrence => occurrence.Kind == "gaveUp");
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_node_keeps_serving_while_it_leaves_and_rejoins_the_management_cluster()
    {
        await using var nodes = new TestNodes(2);
        for (var i = 0; i < 2; i++)
            await nodes.StartAsync(i, "ops.enabled = on");
        IOperatedNode leaving = nodes.Nodes[1];
        await Eventually.Holds(() => leaving.Ops!.Members.Count == 2);
        Assert.False(leaving.JoinOps());

        var cluster = Akka.Cluster.Cluster.Get(leaving.Ops!.System);
        cluster.Leave(cluster.SelfAddress);
        await Eventually.Holds(() => leaving.Ops is null);
        await using var client = await nodes.ConnectAsync();
        await client.SubmitAsync(KeyValueCommand.Put("k"u8, "v"u8), CancellationToken.None);

        Assert.True(leaving.JoinOps());
        await Eventually.Holds(() => leaving.Ops!.Members.Count == 2);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_paused_node_is_left_behind_and_catches_up_when_it_is_resumed()
    {
        await using var nodes = new TestNodes(4);
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, "view-timeout.base = 150 ms");
        await using var client = await nodes.ConnectAsync();
        nodes.Nodes[3].Pause();
        Assert.True(nodes.Nodes[3].IsPaused);
        for (var i = 0; i < 5; i++)
            await client.SubmitAsync(KeyValueCommand.Increment("count"u8, 1), CancellationToken.None);
        using var bound = new CancellationTokenSource(Bound);
        Assert.Equal(0, (await ((IOperatedNode)nodes.Nodes[3]).ReportAsync(withDigest: false, bound.Token)).Status.CommandsExecuted);

        nodes.Nodes[3].Resume();
        await client.SubmitAsync(KeyValueCommand.Increment("count"u8, 1), CancellationToken.None);
        await Eventually.Holds(async () =>
            (await ((IOperatedNode)nodes.Nodes[3]).ReportAsync(withDigest: false, bound.Token)).Status.CommandsExecuted == 6);
    }
}
