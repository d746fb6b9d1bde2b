using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>Replicas that have run start again without their data.</summary>
[Trait("Run", "long")]
public sealed class BlankStartTests
{
    [Fact]
    public async Task A_lone_replica_without_its_data_serves_nothing_until_its_operator_founds_the_chain()
    {
        await using var nodes = new TestNodes(1);
        await (await nodes.StartAsync(0)).StopAsync();
        IOperatedNode node = await nodes.StartAsync(0, durable: true);

        Assert.Contains("restore the chain if it is lost; only if the chain is new", await BlankReasonOfAsync(node), StringComparison.Ordinal);
        await using (var client = await HotStuffClient.ConnectAsync(nodes.ClientOptions with { OverallTimeout = TimeSpan.FromMilliseconds(300) }))
            await Assert.ThrowsAnyAsync<HotStuffException>(async () => await client.QueryAsync(KeyValueCommand.Get("key"u8)));

        node.Found(Epoch.Genesis);
        await AssertReadyAsync(node);
        await nodes.Nodes[0].StopAsync();
        await AssertReadyAsync(await nodes.StartAsync(0, durable: true));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Two_founders_of_four_bring_in_the_others()
    {
        await using var nodes = new TestNodes(4);
        for (var i = 0; i < 4; i++)
        {
            nodes.KeysOf(i).FirstStart.Take();
            await nodes.StartAsync(i);
        }

        foreach (var node in nodes.Nodes.Values)
            await BlankReasonOfAsync(node);
        ((IOperatedNode)nodes.Nodes[0]).Found(Epoch.Genesis);
        ((IOperatedNode)nodes.Nodes[1]).Found(Epoch.Genesis);

        foreach (var node in nodes.Nodes.Values)
            await AssertReadyAsync(node);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_chain_of_one_grows_to_four_and_its_founder_then_starts_no_second_history()
    {
        await using var nodes = new TestNodes(1, ports: 4);
        var founder = await nodes.StartAsync(0);
        var next = nodes.Draft(founder.Configuration, 0, 1, 2, 3);
        var file = Path.Combine(nodes.Directory, "next.json");
        next.Save(file);
        for (var i = 1; i < 4; i++)
            await nodes.StartAsync(i, $"next-epoch-file = {HoconPath.Quote(file)}");
        await Eventually.Holds(() => next.Describes(founder.Configuration) || founder.Propose(next) is null);
        for (var i = 1; i < 4; i++)
            await AssertReadyAsync(nodes.Nodes[i]);

        await founder.StopAsync();

        await BlankReasonOfAsync(await nodes.StartAsync(0));
    }

    private static async Task<NodeHealth> HealthOfAsync(IOperatedNode node) => NodeHealth.Of(node, await node.ReportAsync(false, default));

    private static Task AssertReadyAsync(IOperatedNode node) => Eventually.Holds(async () => (await HealthOfAsync(node)).IsReady);

    private static async Task<string?> BlankReasonOfAsync(IOperatedNode node)
    {
        await Eventually.Holds(async () => (await HealthOfAsync(node)).Findings is [{ Code: ReplicaCondition.Blank }, ..]);
        return (await HealthOfAsync(node)).Findings[0].ToString();
    }
}
