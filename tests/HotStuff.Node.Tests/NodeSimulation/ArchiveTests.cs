namespace HotStuff.NodeSimulation.Tests;

[Trait("Run", "long")]
public sealed class ArchiveTests
{
    private static readonly NodeSpec Archived = Scenario.Of().With(plan => plan with { HasArchives = true });

    [Theory]
    [InlineData(1)]
    [InlineData(Latest.Format)]
    public void An_event_store_with_archives_is_audited_before_and_after_a_disaster(int format)
    {
        var spec = Scenario.Of("disaster", "blackout").With(plan => plan with
        {
            Limits = plan.Limits with { TypedFormat = format },
            IsTyped = false,
            IsEventStore = true,
            HasArchives = true,
        });

        var run = spec.HoldsWith("journal events", "lost commands");

        Assert.Equal(2, run.Counts["audits"]);
        Assert.Equal(run.Trace, NodeWorld.Run(run.Seed, spec).Trace);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_archive_of_a_replica_that_misses_a_restore_to_before_some_epochs_passes_the_audit(int epochs) =>
        (Scenario.Of(NodeFaults.LifeCycle) with { Script = StayDownAfterTheRestoreAsync })
            .With(plan => plan with { Events = [LifeEvent.Disaster], HasArchives = true, Mishap = Mishap.LostEpoch, LostEpochs = epochs, LostBlocks = 64 })
            .With(plan => plan with { Latecomer = Latecomer.EmptyDisk })
            .HoldsWith("restores to before an epoch", "EpochJoinedAtCheckpoint", "audits");

    [Theory]
    [InlineData(2)]
    [InlineData(Latest.Format)]
    public void The_export_equals_the_change_feed_with_retries_timers_and_an_upgrade(int format) =>
        (Scenario.Of(NodeFaults.LifeCycle) with { Replicas = 1 }).With(plan => plan with
        {
            Limits = plan.Limits with { TypedFormat = format },
            Events = [LifeEvent.Upgrade],
            Think = TimeSpan.FromMilliseconds(50),
        }).HoldsWith("exported as repeated", "exported as timer", "exported as migrating");

    [Fact]
    public void Nothing_is_appended_to_a_record_whose_write_has_failed()
    {
        const int recordHeaderBytes = 5;
        var written = 0L;
        SimulatedProcess? failed = null;
        AtEachWrite(nodes: 1, (world, node) =>
        {
            (var before, written) = (written, world.Archives!.BytesOf(node));
            if (failed is null && written == before + recordHeaderBytes)
            {
                failed = node.Process;
                throw node.Drive.Fail("input/output error");
            }

            if (failed == node.Process && written > before)
                world.Fail(Checks.Auditable, $"{node.Id} appends to a partial record");
            return failed is not { IsDead: true };
        }).HoldsWith("archive writes failed", "audits");
    }

    [Fact]
    public void A_node_starts_after_a_power_loss_before_the_first_fsync_of_an_archive_file() => AtEachWrite(nodes: 4, (world, node) =>
    {
        if (world.Archives!.BytesOf(node) == 0)
            return true;
        node.Crash(TimeSpan.Zero, losesPower: true);
        return false;
    }).HoldsWith("archives left with zeros", "audits");

    [Fact]
    public void A_power_loss_just_after_a_checkpoint_keeps_its_commit_even_without_an_archive()
    {
        HashSet<(SimulatedNode, long)> seen = [];
        AtEachWrite(nodes: 4, (world, node) =>
        {
            Storage.ISnapshotStore snapshots = node.Drive.Snapshots;
            if (snapshots.All.LastOrDefault(snapshot => snapshot.Certificate is not null) is not { } checkpoint
                || !seen.Add((node, checkpoint.Height.Number)))
            {
                return true;
            }

            // A later commit comes with a vote, whose fsync covers this one. Full snapshots are certified soon enough.
            if (node.Drive.Blocks.CommittedHeight > checkpoint.Height)
                return true;
            node.Crash(TimeSpan.Zero, losesPower: true);
            world.Count("power losses after the last commit");
            if (node.Drive.Blocks.CommittedHeight < checkpoint.Height)
                world.Fail(Checks.Auditable, $"{node.Id} has kept a checkpoint without its block, and will take it for a fetched one");
            return true;
        }, blocks: 100).With(plan => plan with { Limits = plan.Limits with { PagedCheckpoints = false }, HasArchives = false })
            .HoldsWith("power losses after the last commit");
    }

    [Theory]
    [InlineData(nameof(ArchiveFault.FailedFsync), "archive fsyncs failed")]
    [InlineData(nameof(ArchiveFault.FinishedFilesMoved), "archive files taken")]
    [InlineData(nameof(ArchiveFault.AllFilesMoved), "archive files taken")]
    [InlineData(nameof(ArchiveFault.OpenFileTruncated), "archive files taken")]
    [InlineData(nameof(ArchiveFault.SecondWriter), "second archive writers rejected")]
    [InlineData(nameof(ArchiveFault.Unmounted), "archive faults")]
    public void A_node_deletes_no_block_that_its_archive_lacks(string fault, string counted) => (Archived with
    {
        Script = async world =>
        {
            var process = SimulatedProcess.Current;
            for (var round = 0; round < 4; round++)
            {
                await world.Workload.WorkAsync(process, (round == 0 ? 3 : 1) * NodePlan.MinSnapshotBlocks);
                await process.Delay(TimeSpan.FromSeconds(1.5));
                if (round == 0)
                    world.Archives!.Of(world.Nodes[0]).Inject(Enum.Parse<ArchiveFault>(fault), TimeSpan.FromSeconds(4.5));
            }
        },
    }).HoldsWith(counted, "audits");

    /// <summary>Calls a function before each write of some nodes under load, until it returns false.</summary>
    private static NodeSpec AtEachWrite(int nodes, Func<NodeWorld, SimulatedNode, bool> continues, int blocks = 20) => Archived with
    {
        Script = world =>
        {
            world.Nodes.Take(nodes).ToList().ForEach(Arm);
            return world.Workload.WorkAsync(SimulatedProcess.Current, blocks);

            void Arm(SimulatedNode node) => node.Drive.Before(0, () =>
            {
                Arm(node);
                if (!continues(world, node))
                    node.Drive.Disarm();
            });
        },
    };

    private static async Task StayDownAfterTheRestoreAsync(NodeWorld world)
    {
        var process = SimulatedProcess.Current;
        await world.WaitAsync(process, () => world.Chain.History is null && world.Nodes[^1].Node is not null ? null : "the restore");
        var start = world.Nodes[^1].ShutDown(losesPower: false);
        await world.WaitAsync(process, () => world.Chain.History is null ? "the restored chain" : null);
        while (world.Nodes.SkipLast(1).Any(peer => peer.Drive.Blocks.OldestHeight.Number < 150))
            await world.Workload.WorkAsync(process, blocks: 16);
        start();
    }
}
