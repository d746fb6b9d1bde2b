using HotStuff.Client.Sessions;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.NodeSimulation.Tests;

/// <summary>Situations that few of 10,000 seeds reach.</summary>
[Trait("Run", "long")]
public sealed class CoincidenceTests
{
    [Fact]
    public void A_hostile_validator_can_direct_its_own_traffic_to_a_removed_node() => (Scenario.Of(Tactics.None) with
    {
        Script = async world =>
        {
            var (process, owners) = (SimulatedProcess.Current, world.Operator);
            var keys = owners.NewKeys(new ReplicaId(4));
            var joins = NextEpoch.DraftWithObservers(owners.Current, [Operator.Describe(keys)]);
            var removed = world.AddNode(keys, joins);
            owners.Enqueue("an observer", () => owners.ChangeAsync("r4 joins", joins));
            await world.WaitAsync(process, () => owners.IsBusy ? "the observer" : null);
            removed.Start();
            owners.Enqueue("a removal", () => owners.ChangeAsync("r4 is removed", NextEpoch.DraftWithObservers(owners.Current, [])));
            await world.WaitAsync(process, () => owners.IsBusy ? "the removal" : null);
            await world.Workload.WorkAsync(process, blocks: 4);
            // Only a node that starts after the removal is checked.
            world.Nodes[1].Restart();
            await process.Delay(TimeSpan.FromSeconds(5));

            // While it runs, the member's replica would correct the address.
            var comeBack = world.Member!.Node.ShutDown(losesPower: false);
            await world.Member.Drafts.AnnounceAsync(removed.Address);
            await process.Delay(TimeSpan.FromSeconds(5));
            await world.Workload.WorkAsync(process, blocks: 8);
            comeBack();
        },
    }).HoldsWith("messages for a removed accomplice");

    [Fact]
    public void The_tables_stay_in_their_bounds_while_a_few_blocks_have_batches_of_over_100_clients() => (Scenario.Of() with
    {
        // The subscriber needs one read of 0.3 s for each large change.
        RecoveryBound = TimeSpan.FromMinutes(2),
        Script = async world =>
        {
            await world.WaitAsync(SimulatedProcess.Current, () => world.IsHealed ? null : "the end of the load");
            var recent = Enumerable.Range(0, 6).Select(back => world.Chain.Find(new(world.Chain.Height.Number - back))!);
            if (recent.SelectMany(block => block.Batches).DistinctBy(batch => batch.Client).Count() > 100)
                world.Count("crowded blocks");
        },
    }).With(plan => plan with { Clients = 150, Think = TimeSpan.FromMilliseconds(1), Latency = TimeSpan.FromMilliseconds(40) })
        .HoldsWith("crowded blocks");

    [Fact]
    public void A_run_stays_on_its_thread_when_a_node_ends_a_paused_connection() => (Scenario.Of() with
    {
        Script = async world =>
        {
            var (process, node) = (SimulatedProcess.Current, world.Nodes[0]);
            await process.Delay(TimeSpan.FromSeconds(1));
            // Once an address has used up its budget for handshakes, its next connections wait.
            for (var round = 0; round < 1000; round++)
            {
                var greeted = Task.WhenAll(Enumerable.Range(0, 10).Select(_ => GreetAsync(world, process, node.Address)));
                await process.Delay(TimeSpan.FromMilliseconds(10));
                if (greeted.IsCompleted)
                    continue;
                world.Count("stops beside a paused connection");
                node.Restart();
                await greeted;
                return;
            }
        },
    }).HoldsWith("stops beside a paused connection");

    private static async Task GreetAsync(NodeWorld world, SimulatedProcess process, ReplicaAddress address)
    {
        try
        {
            var connection = await process.ConnectAsync(address.Host, address.Ports.Client, CancellationToken.None);
            await using var frames = new FrameConnection(connection);
            await frames.GreetAsync(world.Genesis, client: null, process, CancellationToken.None);
        }
        catch (IOException)
        {
            // The node has stopped.
        }
    }
}
