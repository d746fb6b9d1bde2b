using System.Buffers;
using HotStuff.Crypto;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class ClusterTests
{
    // Replica 1 has its state on disk.
    private static readonly TestClusterOptions Mixed = new()
    {
        Chain = ChainOptions.Default,
        Limits = ChainOptions.Default.Limits with { SnapshotBlocks = 40 },
        Configure = (replica, host) => host.Configuration["HotStuff:State:Store"] = replica == 1 ? "disk" : "memory",
    };

    [Fact]
    public async Task A_replica_saves_its_state_when_its_host_stops_and_resumes_with_its_stored_responses()
    {
        // With incremental snapshots or a response quota the database always exists, so it would not show that the stop has saved the state.
        var chain = new ChainOptions { Limits = ChainOptions.Default.Limits with { PagedCheckpoints = false }, HasExactQuotas = true };
        await using var cluster = await TestCluster.CreateAsync<Old.Shop>(new() { Chain = chain, Replicas = 1 });
        var shop = new TypedClient(cluster.Client) { Patience = Eventually.Deadline };
        var saved = Path.Combine(cluster.DataDirectoryOf(0), "state", "live");
        await shop.SendAsync(new Old.Stock("tea", 1), "first");
        await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => cluster.Client.SubmitAsync(new byte[50_000]).AsTask()));

        await cluster.KillAsync(0);
        Assert.True(Directory.Exists(saved));
        await cluster.StartAsync(0);

        Assert.Equal(2, (await shop.SendAsync(new Old.Stock("tea", 1))).Count);
        Assert.Equal(1, (await shop.SendAsync(new Old.Stock("tea", 1), "first")).Count);
        Assert.False(Directory.Exists(saved));
    }

    [Fact]
    public async Task A_rehearsal_starts_from_an_incremental_snapshot_on_disk()
    {
        await using var cluster = await TestCluster.CreateAsync<Old.Shop>(Mixed);
        var shop = new TypedClient(cluster.Client) { Patience = Eventually.Deadline };
        var options = new ClientOptions { Genesis = Genesis.Load(cluster.GenesisFile) };
        // A replica prunes only after two certified checkpoints, and may skip snapshots while it writes one.
        await Eventually.Holds(async () =>
        {
            for (var commands = 0; commands < Mixed.Limits.SnapshotBlocks; commands++)
                await shop.SendAsync(new Old.Stock("tea", 1));
            return (await HotStuffClient.AskStatusAsync(options, includeDigest: false, Eventually.Deadline)).Replicas[1]?.Oldest.Number > 1;
        });

        await cluster.WhenSameStateAsync();
        await cluster.KillAsync(1);
        var data = cluster.DataDirectoryOf(1);
        Assert.Matches(@"^[1-9]\d* commands between heights [1-9]", Rehearsal.Check(new Old.Shop(), new New.Shop(), cluster.GenesisFile, data));
    }

    [Fact]
    public async Task A_rolling_upgrade_under_load_keeps_one_state_and_the_new_version_begins()
    {
        await using var cluster = await TestCluster.CreateAsync<Old.Shop>(
            new() { Chain = ChainOptions.Default, Limits = ChainOptions.Default.Limits with { SnapshotBlocks = 100 } });
        var shop = new TypedClient(cluster.Client) { Patience = Eventually.Deadline };
        var sent = 0;

        for (var replica = 0; replica < 4; replica++)
        {
            for (var upgrade = cluster.UpgradeAsync<New.Shop>(replica); !upgrade.IsCompletedSuccessfully; sent += 2)
            {
                Assert.False(upgrade.IsFaulted, $"{upgrade.Exception}");
                await Task.WhenAll(shop.SendAsync(new Old.Stock("tea", 1)), shop.SendAsync(new New.Stock("tea", 1)));
                Assert.Equal(RefusalKind.NotUnderstood, await shop.SendAsync(new New.Stock("tea", 1, Price: 3)).RefusalAsync());
            }

            await cluster.WhenSameStateAsync();
        }

        await cluster.BeginVersionAsync(2);

        var row = await shop.SendAsync(new New.Stock("tea", 0, Price: 3));
        Assert.Equal((sent, 3), (row.Count, row.Price));
        await cluster.WhenSameStateAsync();
    }

    [Fact]
    public async Task A_timer_runs_on_an_idle_chain_after_a_start_from_the_disk_and_a_rehearsal_names_a_changed_rule()
    {
        var options = Mixed with { Replicas = 1, Configure = (_, host) => host.Configuration["HotStuff:State:Store"] = "disk" };
        await using var cluster = await TestCluster.CreateAsync<Old.Shop>(options);
        var shop = new TypedClient(cluster.Client);
        await shop.SendAsync(new Old.Stock("tea", 5));
        await shop.SendAsync(new Old.Stock("tea", 6));
        await shop.SendAsync(new Old.Hold("tea", 2));

        await cluster.KillAsync(0);
        var difference = Assert.Throws<TestKitException>(() =>
            Rehearsal.Check(new Old.Shop(), new Old.StricterShop(), cluster.GenesisFile, cluster.DataDirectoryOf(0)));
        await cluster.StartAsync(0);

        Assert.Matches("""^block \d+, command \d, Stock\{"item":"tea","count":6,.*: the old result is \{"count":11,.*, the new result is Refused Invalid$""", difference.Message);
        Assert.Equal("Release", (await shop.ChangesAsync(after: 3).FirstAsync().Soon()).Name);
    }

    [Fact]
    public async Task Differing_results_are_reported_as_such()
    {
        await using var cluster = await TestCluster.CreateAsync<Dice>(
            new() { Chain = ChainOptions.Default, Limits = ChainOptions.Default.Limits with { SnapshotBlocks = 100 } });

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(async () => await cluster.Client.SubmitAsync(new byte[1]));

        Assert.StartsWith("the replicas gave 4 different results for command 1: the state machine is not", failure.Message, StringComparison.Ordinal);
        Assert.Equal((ClientFailure.TimedOut, true), (failure.Reason, failure.MayHaveRun));
    }

    private sealed class Dice : StoredStateMachine
    {
        protected override void OnCommand(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result) =>
            result.Write(Guid.NewGuid().ToByteArray());

        protected override void OnQuery(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => throw new NotSupportedException();
    }
}
