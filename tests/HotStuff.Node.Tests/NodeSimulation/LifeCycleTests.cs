using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.Offline;

namespace HotStuff.NodeSimulation.Tests;

[Trait("Run", "long")]
public sealed class LifeCycleTests
{
    [Fact]
    public void Replicas_that_all_start_without_their_disks_commit_nothing_until_the_disks_are_back() =>
        (Scenario.Of() with { Script = UnmountedDisks.RunAsync }).HoldsWith("starts without disks");

    [Fact]
    public void A_chain_is_restored_twice_with_a_move_in_between()
    {
        var spec = Scenario.Of(Tactics.None, LifeEvent.Disaster, LifeEvent.Move, LifeEvent.Disaster);

        var run = spec.HoldsWith("moves", "lost commands");

        Assert.Equal(2, run.Counts["disasters"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Commands_find_a_moved_replica_so_that_one_absent_member_cannot_block_them(bool oldAddressRefuses) => (Scenario.Of() with
    {
        Script = async world =>
        {
            var (process, owners) = (SimulatedProcess.Current, new BackupOperator(world));
            var old = world.Nodes[2].Machine.Address;
            world.Nodes[2].MoveTo("10.2.2.2");
            if (oldAddressRefuses)
                world.NewMachine("stranger", old);
            await process.Delay(TimeSpan.FromSeconds(10));
            var comeBack = world.Nodes[3].ShutDown(losesPower: false);

            await owners.Process.Run(async () =>
            {
                Assert.Equal([true, true, true, false], (await owners.AskStatusAsync()).Replicas.Select(replica => replica is not null));
                var key = BackupKey.Of(world.Nodes[0].Keys[0]);
                await new BackupWriter(world.OptionsOf(owners.Process), key, new MemoryStream()) { From = world.Nodes[2].Id }
                    .WriteAsync(CancellationToken.None);
            });
            world.Count("backups");
            comeBack();
        },
    }).HoldsWith("backups");

    [Fact]
    public void A_moved_replica_is_found_soon_after_its_key_rotation_although_another_has_been_down_for_long() => (Scenario.Of() with
    {
        RecoveryBound = TimeSpan.FromMinutes(4),
        Script = async world =>
        {
            var (process, moved, owners) = (SimulatedProcess.Current, world.Nodes[2], world.Operator);
            moved.MoveTo("10.2.2.2");
            var comeBack = world.Nodes[3].ShutDown(losesPower: false);
            // Until the announcer has begun its first pause of a minute.
            await process.Delay(TimeSpan.FromSeconds(95));
            moved.Keys.Add(owners.NewKeys(moved.Id));
            var draft = NextEpoch.Draft(owners.Current, owners.Current.Validators.SetItem(2, Operator.Describe(moved.Keys[^1])));
            owners.Enqueue("a rotation", () => owners.ChangeAsync("new keys", draft));
            await world.WaitAsync(process, () => world.Nodes[0].Node!.Configuration.Epoch.Number == 1 ? null : "the epoch");

            await process.Delay(TimeSpan.FromSeconds(10));
            var before = world.Chain.Height;
            await world.Workload.WorkAsync(process, blocks: 4);

            Assert.True(world.Chain.Height > before, "nothing is committed");
            comeBack();
        },
    }).HoldsWith("epochs");

    [Fact]
    public void A_replica_is_seeded_from_a_backup_that_a_liar_has_helped_to_serve() => Scenario.Of("backup", "liars").HoldsWith("restores");

    [Theory]
    [InlineData(0)]
    [InlineData(0b1111)]
    public void A_seeded_replica_whose_state_is_damaged_fetches_it_although_its_peers_have_pruned_no_block(int onDisk) =>
        (Scenario.Of() with { Script = DamageTheFirstSnapshotAsync })
            .With(plan => plan with { OnDisk = onDisk, Limits = plan.Limits with { SnapshotBlocks = 100 } })
            .HoldsWith("MissingStateFetched");

    private static async Task DamageTheFirstSnapshotAsync(NodeWorld world)
    {
        var (process, owners, seeded) = (SimulatedProcess.Current, new BackupOperator(world), world.Nodes[3]);
        while (!world.Nodes.All(node => node.Drive.Snapshots.All.Any(snapshot => snapshot.Certificate is not null)))
            await world.Workload.WorkAsync(process, blocks: 4);
        await owners.Process.Run(async () =>
        {
            var backup = await owners.TakeAsync();
            seeded.Crash(TimeSpan.FromSeconds(1), losesPower: false);
            owners.Restore(seeded, backup, id: null);
        });
        seeded.Drive.DamagedDatabases.UnionWith(seeded.Drive.State.Names);
        seeded.Drive.DamagedSnapshots.UnionWith(seeded.Drive.Snapshots.All.Select(snapshot => snapshot.Manifest.Digest));

        await world.WaitAsync(process, () => seeded.Node is null ? "the start" : null);
        while ((await seeded.StatusAsync(process))?.Executed is not { Number: >= 100 })
            await process.Delay(TimeSpan.FromSeconds(1));
        Assert.All(world.Nodes.Take(3), peer => Assert.Equal(1, peer.Drive.Blocks.OldestHeight.Number));
    }

    [Fact]
    public void An_epoch_begins_although_at_first_only_a_liar_answers_the_operators() => (Scenario.Of("liars", "reconfigure") with
    {
        Script = world =>
        {
            foreach (var node in world.Nodes.Where(node => !node.IsByzantine))
                node.Crash(TimeSpan.FromSeconds(8), losesPower: false);
            return Task.CompletedTask;
        },
    }).HoldsWith("heights from liars alone", "epochs");

    [Fact]
    public void A_replica_asks_for_the_epoch_of_an_offered_checkpoint_if_nothing_else_reveals_it() =>
        (Scenario.Of() with { Script = MissTwoEpochsWhileFetchingAsync }).With(plan => plan with { SpreadAbove = 0 })
            .HoldsWith("SnapshotFetched");

    private static async Task MissTwoEpochsWhileFetchingAsync(NodeWorld world)
    {
        var (process, late, isFetching, hearsPeers) = (SimulatedProcess.Current, world.Nodes[0], false, false);
        (Machine Peer, TimeSpan At)? offer = null;
        var hasAsked = false;
        await process.Delay(TimeSpan.FromSeconds(1));
        world.PeerTraffic.Rules.Add(IsLost);
        await world.Workload.WorkAsync(process, blocks: 8);
        await world.WaitAsync(process, () => isFetching ? null : "the fetch to begin");
        for (var i = 0; i < 2; i++)
            world.Operator.Enqueue("an epoch", () => world.Operator.ChangeAsync("no change", NextEpoch.Draft(world.Operator.Current)));
        await world.WaitAsync(process, () => world.Operator.IsBusy ? "the epochs" : null);
        await world.Workload.WorkAsync(process, blocks: 36);
        Assert.Equal(0, late.Node!.Configuration.Epoch.Number);

        await world.WaitAsync(process, () => world.Nodes[1].Drive.StoredBlocks.First().Epoch.Number > 0 ? null : "the pruning");
        hearsPeers = true;
        await world.WaitAsync(process, () => hasAsked ? null : "an inquiry in response to the first offer");
        world.PeerTraffic.Rules.Clear();

        bool IsLost(PeerMessageInFlight message)
        {
            isFetching |= message.From == late.Machine && message.Manifest == Manifests.BlockRequest;
            if (message.From != late.Machine && message.To != late.Machine)
                return false;
            // The replica misses blocks, and begins to fetch them when it sees their certificates.
            if (!isFetching)
                return message.To == late.Machine && message.Manifest == Manifests.Proposal;
            if (message.Manifest == Manifests.BlockResponse)
                offer ??= (message.From, world.Agenda.Now);
            hasAsked |= message.Manifest == Manifests.Inquiry && message.To == offer?.Peer
                && world.Agenda.Now - offer.Value.At < 10 * world.Plan.Latency;
            // After lost requests, a fetch resumes with a probe, which is a request for a snapshot.
            return !hearsPeers || message.Manifest
                is not (Manifests.BlockRequest or Manifests.BlockResponse or Manifests.SnapshotRequest or Manifests.SnapshotResponse);
        }
    }
}
