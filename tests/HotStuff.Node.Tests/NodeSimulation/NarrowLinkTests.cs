using HotStuff.Cluster;
using HotStuff.Crypto;

namespace HotStuff.NodeSimulation.Tests;

[Trait("Run", "long")]
public sealed class NarrowLinkTests
{
    private const int Value = 60_000;
    private const int FiveMegabits = 625_000;

    [Theory]
    [InlineData(null)]
    [InlineData(1)]
    public void A_default_chain_keeps_committing_under_a_minute_of_overload_at_5_Mbit(int? absent)
    {
        var spec = new NodeSpec { Faults = [NarrowPlan.Fault] }.With(plan => plan with
        {
            Narrow = new NarrowPlan { Megabits = 5, CommandBytes = Value, Callers = 200, Absent = absent },
            Limits = ChainOptions.Default.Limits,
            Healed = TimeSpan.FromMinutes(1),
        });

        var run = NodeWorld.Run(1, spec);

        Assert.Null(run.Violation);
        Assert.InRange(run.Counts["bytes committed on narrow links"], 30 * FiveMegabits, 90 * FiveMegabits);
    }

    [Fact]
    public void A_replica_that_was_down_catches_up_while_the_overload_lasts()
    {
        var minLag = long.MaxValue;
        var spec = new NodeSpec { Faults = [NarrowPlan.Fault], Script = CrashAsync }.With(plan => plan with
        {
            // Small commands make short views, whose proposals cannot wait long for their batches.
            Narrow = new NarrowPlan { Megabits = 5, CommandBytes = 8_000, Callers = 32 },
            Limits = ChainOptions.Default.Limits,
            Latency = TimeSpan.FromMilliseconds(1),
            Healed = TimeSpan.FromSeconds(100),
        });

        Assert.Null(NodeWorld.Run(1, spec).Violation);

        Assert.InRange(minLag, 0, 3);

        async Task CrashAsync(NodeWorld world)
        {
            var (node, process) = (world.Nodes[3], SimulatedProcess.Current);
            await process.Delay(TimeSpan.FromSeconds(1));
            node.Crash(TimeSpan.FromSeconds(12), losesPower: false);
            await process.Delay(TimeSpan.FromSeconds(15));
            for (; !world.IsHealed; await process.Delay(TimeSpan.FromSeconds(1)))
            {
                if (await node.StatusAsync(process) is { } status)
                    minLag = Math.Min(minLag, world.Chain.Height.Number - status.Executed.Number);
            }
        }
    }

    [Fact]
    public void A_vote_on_a_full_link_waits_behind_a_few_fragments_and_not_behind_a_full_socket()
    {
        List<long> bytesAhead = [];
        var spec = new NodeSpec { Faults = [NarrowPlan.Fault], Script = WatchVotesAsync }.With(plan => plan with
        {
            Narrow = new NarrowPlan { Megabits = 5, CommandBytes = Value, Callers = 200 },
            Limits = ChainOptions.Default.Limits,
            Healed = TimeSpan.FromSeconds(15),
        });

        Assert.Null(NodeWorld.Run(1, spec).Violation);

        Assert.InRange(bytesAhead.Max(), 1, 32 * 1024);

        // The first proposals are whole, because no lane is in use yet.
        async Task WatchVotesAsync(NodeWorld world)
        {
            await SimulatedProcess.Current.Delay(TimeSpan.FromSeconds(5));
            world.PeerTraffic.Rules.Add(message =>
            {
                if (message.Manifest == Manifests.Vote)
                    bytesAhead.Add(message.Stream.UnsentBytes);
                return false;
            });
        }
    }

    [Fact]
    public void A_send_queue_that_still_holds_a_batch_gets_no_retry_of_it() => Run(async world =>
    {
        var (client, process) = (await FillAsync(world, values: 1), SimulatedProcess.Current);
        var uplink = process.Machine.Uplink = new NarrowUplink(world.Agenda, bytesPerSecond: 8_000);
        foreach (var stream in world.Network.Streams.Where(stream => stream.Owner == process))
            stream.MaxUnsentBytes = 0;

        await client.SubmitAsync(KeyValueCommand.Noop(new byte[Value]));

        await process.Delay(TimeSpan.FromSeconds(30));
        Assert.InRange(client.Statistics.Resends, 2, 4);
        Assert.InRange(uplink.SentBytes, Value, 4.1 * Value);
    });

    [Theory]
    [InlineData("stale")]
    [InlineData("linearizable")]
    [InlineData("ordered")]
    public void Responses_that_take_several_timeouts_to_arrive_are_requested_once(string read) => Run(async world =>
    {
        var client = await FillAsync(world, values: 1);
        var (uplinks, get) = (Narrow(world, FiveMegabits / 4), KeyValueCommand.Get([0]));

        await Task.WhenAll(Enumerable.Range(0, 16).Select(async _ => read switch
        {
            "stale" => (await client.QueryAsync(get)).Result,
            "linearizable" => Assert.NotNull(await client.TryQueryLatestAsync(get)).Result,
            _ => (await client.ReadAsync(get)).Result,
        }));

        await SimulatedProcess.Current.Delay(TimeSpan.FromSeconds(10));
        Assert.InRange(uplinks.Max(uplink => uplink.SentBytes), 16 * Value, 18 * Value);
    });

    [Fact]
    public void Pages_that_take_longer_to_arrive_than_a_subscription_lasts_are_sent_once() => Run(async world =>
    {
        const int Values = 6;
        var client = await FillAsync(world, values: 1);
        var poller = new ChainPoller(client) { Topic = new ChangesQuery([], After: default, UpTo: 0).Write() };
        poller.StartAt(world.Chain.Height);
        for (var key = 0; key < Values; key++)
            await client.SubmitAsync(KeyValueCommand.Put([(byte)key], new byte[Value]));
        await SimulatedProcess.Current.Delay(TimeSpan.FromSeconds(1));
        var (uplinks, received) = (Narrow(world, FiveMegabits / 8), 0);

        while (received < Values)
        {
            var after = ChangePlace.EndOf(poller.UpTo);
            var page = await poller.NextAsync(upTo => new ChangesQuery([], after, upTo.Number).Write(), hasMore: false, CancellationToken.None);
            received += page.Length / Value;
        }

        await SimulatedProcess.Current.Delay(TimeSpan.FromSeconds(10));
        Assert.InRange(uplinks.Max(uplink => uplink.SentBytes), Values * Value, (Values + 1) * Value);
    });

    [Fact]
    public void A_backup_gets_a_block_that_takes_longer_than_its_timeout() => Run(async world =>
    {
        const int Rate = FiveMegabits / 12;
        await FillAsync(world, values: 150);
        var blocks = Enumerable.Range(1, (int)world.Chain.Height.Number).Select(height => world.Chain.Find(new(height))!);
        Assert.InRange(blocks.Max(block => block.Size) / Rate, 35, 200);
        Narrow(world, Rate);

        var backups = new BackupOperator(world);
        world.Await("the backup", backups.Process, backups.TakeAsync);
    });

    /// <summary>Runs a script on an idle chain with large blocks, whose links are fast at first.</summary>
    private static void Run(Func<NodeWorld, Task> script)
    {
        var spec = new NodeSpec
        {
            Faults = [NarrowPlan.Fault],
            RecoveryBound = TimeSpan.FromMinutes(5),
            Script = script,
            NewWorkload = world => new IdleWorkload(world),
            Adjust = plan => plan with
            {
                Narrow = new NarrowPlan { Megabits = 10_000, CommandBytes = 0, Callers = 0 },
                Limits = ChainOptions.Default.Limits with { MaxBlockBytes = 16 << 20 },
                Bandwidth = 1_000_000_000,
                Latency = TimeSpan.FromMilliseconds(20),
            },
        };
        Assert.Null(NodeWorld.Run(1, spec).Violation);
    }

    private static async Task<IHotStuffClient> FillAsync(NodeWorld world, int values)
    {
        var client = new ReconnectingClient(world.OptionsOf(SimulatedProcess.Current));
        await Task.WhenAll(
            Enumerable.Range(0, values).Select(key => client.SubmitAsync(KeyValueCommand.Put([(byte)key], new byte[Value])).AsTask()));
        await SimulatedProcess.Current.Delay(TimeSpan.FromSeconds(1));
        return client;
    }

    private static List<NarrowUplink> Narrow(NodeWorld world, int bytesPerSecond) =>
        [.. world.Nodes.Select(node => node.Machine.Uplink = new NarrowUplink(world.Agenda, bytesPerSecond))];
}
