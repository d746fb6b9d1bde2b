using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>Real nodes whose chain changes its limits.</summary>
[Trait("Run", "long")]
public sealed class ChangedLimitsTests
{
    private const string Settings = "view-timeout.base = 150 ms";

    private static readonly ProtocolLimits Small = TestNodes.Limits with { MaxBlockBytes = 8 * 1024, SnapshotBlocks = 16 };
    private static readonly ProtocolLimits Large =
        Small with { MaxBlockBytes = 1024 * 1024, MaxCommandBytes = 600_000, MaxBlockCommands = 500, ClientWindow = 64 };

    [Fact]
    public async Task A_chain_takes_longer_commands_after_its_limits_grew_and_refuses_them_after_they_shrank()
    {
        await using var nodes = new TestNodes(4, Small);
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, Settings, durable: true);
        await using var client = await nodes.ConnectAsync();
        var put = KeyValueCommand.Put("long"u8, new byte[500_000]);
        Assert.False(await IsTakenAsync(client, put));

        await ChangeAsync(nodes, Large);
        await Eventually.Holds(() => IsTakenAsync(client, put));
        for (var i = 0; i < 5; i++)
            await client.SubmitAsync(put);

        // The node's store now holds blocks and a snapshot from two epochs.
        await nodes.Nodes[3].StopAsync();
        await client.SubmitAsync(put);
        await nodes.StartAsync(3, Settings, durable: true);
        await SameStateAsync(nodes);

        await ChangeAsync(nodes, Small);
        await Eventually.Holds(async () => !await IsTakenAsync(client, put));
        for (var i = 0; i < 40; i++)
            await client.SubmitAsync(KeyValueCommand.Increment("n"u8, 1));

        await nodes.Nodes[2].StopAsync();
        await nodes.StartAsync(2, Settings, durable: true);
        await nodes.Nodes[1].StopAsync();
        Directory.Delete(Path.Combine(nodes.Directory, "r1"), recursive: true);
        await nodes.StartAsync(1, Settings, durable: true);
        await SameStateAsync(nodes);
    }

    private static async Task<bool> IsTakenAsync(HotStuffClient client, byte[] command)
    {
        try
        {
            await client.SubmitAsync(command);
            return true;
        }
        catch (HotStuffClientException exception) when (exception.Reason is ClientFailure.CommandTooLarge or ClientFailure.SessionExpired)
        {
            // A client that has not entered the epoch yet sends the command, and the rejection ends its session.
            return false;
        }
    }

    private static async Task ChangeAsync(TestNodes nodes, ProtocolLimits limits)
    {
        var next = nodes.Draft(nodes.Nodes[0].Configuration, limits);
        Assert.Null(nodes.Nodes[0].Propose(next));
        var epoch = next.Configuration.Epoch;
        await Eventually.Holds(() => nodes.Nodes.Values.All(node => node.Configuration.Epoch == epoch));
        var expected = limits with { SignedCommands = true };
        Assert.All(nodes.Nodes.Values, node => Assert.Equal(expected, node.Configuration.Limits));
    }

    private static Task SameStateAsync(TestNodes nodes) => Eventually.Holds(async () =>
    {
        var replicas = await nodes.StatusAsync();
        return replicas.All(replica => replica is not null) && replicas.Select(replica => replica!.StateDigest).Distinct().Count() == 1;
    });
}
