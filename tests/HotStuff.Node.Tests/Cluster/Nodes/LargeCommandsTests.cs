using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

public sealed class LargeCommandsTests
{
    [Fact]
    [Trait("Run", "long")]
    public async Task A_chain_orders_large_commands_while_each_replica_restarts_in_turn()
    {
        await using var nodes = new TestNodes(4, ChainOptions.Default.Limits);
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, durable: true);
        await using var client = await nodes.ConnectAsync();
        var large = KeyValueCommand.Put("x"u8, new byte[nodes.Genesis.Limits.MaxCommandBytes - 100]);

        for (var i = 0; i < 4; i++)
        {
            await nodes.Nodes[i].DisposeAsync();
            await Task.WhenAll(Enumerable.Range(0, 10).Select(async _ => await client.SubmitAsync(large))).Soon();
            await nodes.StartAsync(i, durable: true);
            await AgreeAsync(nodes, 10);
        }
    }

    private static Task AgreeAsync(TestNodes nodes, long commands) => Eventually.Holds(async () =>
    {
        var states = await nodes.StatusAsync();
        return states.All(state => state?.PeersProven == 3) && states.Any(state => state!.CommandsExecuted >= commands)
            && states.Select(state => state!.StateDigest).Distinct().Count() == 1;
    });
}
