using System.Globalization;
using Xunit.Abstractions;

namespace HotStuff.NodeSimulation.Tests;

/// <summary>Links between nodes of which only some have followed a restore.</summary>
[Trait("Run", "long")]
public sealed class HistoryLinkTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(nameof(Latecomer.EmptyDisk), "latecomers with an empty disk")]
    [InlineData(nameof(Latecomer.OldDisk), "latecomers with an old disk")]
    public void A_validator_that_is_merely_behind_learns_each_restore_and_catches_up_over_the_same_peers(string disk, string reached) =>
        Scenario.Of(NodeFaults.LifeCycle).With(plan => plan with
        {
            Events = [LifeEvent.Limits, LifeEvent.Disaster, LifeEvent.Protocol, LifeEvent.Disaster],
            Latecomer = Enum.Parse<Latecomer>(disk),
        }).HoldsWith(reached, "disasters");

    /// <summary>The snapshot of the closing block races with the next epoch, so one schedule is not enough.</summary>
    [Fact]
    public void A_validator_that_has_missed_a_restore_signs_no_second_checkpoint_at_the_height_of_the_closing_block()
    {
        const int Due = NodePlan.MinSnapshotBlocks;
        var spec = (Scenario.Of() with
        {
            Protocol = "fast",
            Script = async world =>
            {
                await world.Workload.WorkAsync(SimulatedProcess.Current, blocks: Due - 1);
                await new Disaster(world, LifeEvent.Disaster).RunAsync();
                if (world.Chain.Find(new Consensus.Height(Due + 1)) is { IsOpening: true })
                    world.Count("snapshots of a closing block");
            },
        }).With(plan => plan with
        {
            Latecomer = Latecomer.OldDisk,
            IsTyped = false,
            LostBlocks = Due,
            Limits = plan.Limits with { PagedCheckpoints = false },
        });

        var runs = Enumerable.Range(1, 4).Select(seed => NodeWorld.Run(seed, spec)).ToList();

        Assert.All(runs, run => Assert.Null(run.Violation));
        Assert.Contains(runs, run => run.Counts.ContainsKey("snapshots of a closing block"));
    }

    [Theory]
    [InlineData(nameof(Mishap.LostEpoch))]
    [InlineData(nameof(Mishap.None))]
    public void A_node_that_is_left_running_and_its_busy_peers_name_each_other_within_10_s_at_256_kbit(string mishap)
    {
        // No watcher runs, because the observer shows the lost blocks until it stops.
        var spec = (Scenario.Of(NodeFaults.LifeCycle) with { Script = NarrowAfterTheRestoreAsync }).With(
            plan => plan with { Events = [LifeEvent.Disaster], Mishap = Enum.Parse<Mishap>(mishap), ForgetsObserver = true, IsWatched = false });

        var run = NodeWorld.Run(1, spec, isTraced: true);

        Assert.Equal((null, 1), (run.Violation, run.Counts.GetValueOrDefault("forgotten observers")));
        var restored = SecondOf("r0 is restored");
        string[] lines = ["r0 logs: r4 is in another history", "r4 logs: r0 is in another history", "blocks that the chain has abandoned"];
        output.WriteLine(string.Join(", ", lines.Select(line => $"{line}: {SecondOf(line) - restored:0.00} s")));
        Assert.All(lines, line => Assert.InRange(SecondOf(line) - restored, 0, 10));

        double SecondOf(string text) =>
            double.Parse(run.Trace.First(line => line.Contains(text, StringComparison.Ordinal))[..10], CultureInfo.InvariantCulture);
    }

    [Fact]
    public void A_member_that_starts_a_cancelled_restore_alone_is_cut_off_and_the_others_stay_ready() => (Scenario.Of() with
    {
        Script = async world =>
        {
            var (process, hostile, backups) = (SimulatedProcess.Current, world.Nodes[3], new BackupOperator(world));
            hostile.IsByzantine = true;
            await world.Workload.WorkAsync(process, blocks: 8);
            var backup = await backups.TakeAsync();
            var (id, start) = (backups.NewId(backup), hostile.ShutDown(losesPower: false));
            backups.Restore(hostile, backup, id);
            backups.Complete(hostile, id, world.Operator.Salvage(backup, [id], absent: []));

            start();
            await world.Workload.WorkAsync(process, blocks: 32);

            foreach (var honest in world.Nodes.Take(3))
                Assert.True((await honest.PeersAsync(process))!.Find(hostile.Id)!.IsForeign);
            var status = new ChainHealth(await backups.AskStatusAsync(), Consensus.OwnerNames.None);
            Assert.Equal(
                ["Degraded: 3 of 4 replicas are ready, and a commit needs 3.", $"  r3: {new Finding(ReplicaCondition.OtherHistory)}"],
                status.Lines().Take(2));
        },
    }).HoldsWith("restores");

    [Fact]
    public void Idle_traffic_is_the_same_before_and_after_a_restore() => (Scenario.Of() with
    {
        RecoveryBound = TimeSpan.FromMinutes(5),
        NewWorkload = world => new IdleWorkload(world),
        Script = async world =>
        {
            var before = await IdleBytesPerSecondAsync(world);
            await new Disaster(world, LifeEvent.Disaster).RunAsync();
            var after = await IdleBytesPerSecondAsync(world);

            output.WriteLine($"a validator sends {before:0} bytes/s before the restore, and {after:0} after it");
            // The epoch's number takes a few bytes in each certificate.
            Assert.InRange(after, 0.95 * before, 1.05 * before);
        },
    }).With(plan => plan with { IsTyped = false, IsWatched = false, LostBlocks = 0 }).HoldsWith("disasters");

    private static async Task NarrowAfterTheRestoreAsync(NodeWorld world)
    {
        var process = SimulatedProcess.Current;
        await world.WaitAsync(process, () => world.Chain.History is null ? null : "the loss");
        foreach (var node in world.Nodes)
            node.Machine.Uplink = new NarrowUplink(world.Agenda, bytesPerSecond: 32_000);
    }

    private static async Task<double> IdleBytesPerSecondAsync(NodeWorld world)
    {
        var (process, period, bytes) = (SimulatedProcess.Current, TimeSpan.FromMinutes(1), 0L);
        await using (var client = new ReconnectingClient(world.OptionsOf(process)))
            await client.SubmitAsync(KeyValueCommand.Noop([]));
        await process.Delay(TimeSpan.FromSeconds(10));
        world.PeerTraffic.Rules.Add(Count);
        await process.Delay(period);
        world.PeerTraffic.Rules.Remove(Count);
        return bytes / period.TotalSeconds / world.Nodes.Count;

        bool Count(PeerMessageInFlight message)
        {
            bytes += message.Frame.Length;
            return false;
        }
    }
}
