using System.Buffers;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.StateStore;
using HotStuff.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Typed.Tests;

/// <summary>A replay of stored blocks with other rules, on a replica and offline.</summary>
[Trait("Run", "long")]
public sealed class ChangedRulesTests : IDisposable
{
    private const string Differs = "has other results or rows than when it was first executed";

    private readonly TemporaryDirectory _files = new();

    private string Archive => _files.File("archive");

    public void Dispose() => _files.Dispose();

    [Theory]
    [Trait("Run", "long")]
    [InlineData("disk", false)]
    [InlineData("disk", true)]
    [InlineData("memory", true)]
    public async Task A_new_build_that_changes_a_row_stops_after_a_clean_stop_and_the_old_one_starts_again(string store, bool changesEpoch)
    {
        await using var cluster = await CreateAsync<Shop>(store);
        if (changesEpoch)
            await cluster.BeginEpochAsync("an epoch", current => NextEpoch.Draft(current, stateMachineVersion: 1));
        var height = await OrderAsync(cluster);

        await AssertStopsAsync(cluster.UpgradeAsync<DearerShop>(0), height);

        await cluster.UpgradeAsync<Shop>(0);
        Assert.Equal(107, await new TypedClient(cluster.Client).ReadAsync(new GetPrice()));
    }

    [Theory]
    [InlineData(119, true)]
    [InlineData(107, false)]
    public void A_timers_result_and_a_write_that_changes_nothing_are_in_the_stored_checksum(int result, bool writesAgain)
    {
        Assert.NotEqual(ChecksumOf(new Reminders(107, true)), ChecksumOf(new Reminders(result, writesAgain)));

        static uint ChecksumOf(Reminders machine)
        {
            var chain = new Blocks(machine);
            chain.Send(new Do());
            chain.Next().Send(new Remind());
            return ((IStoredMachine)machine).TakeUncomparedChecksum();
        }
    }

    [Fact]
    public async Task A_new_build_of_a_stored_state_machine_that_changes_only_an_entry_stops()
    {
        await using var cluster = await CreateAsync<Entries>("disk");
        var height = (await cluster.Client.SubmitAsync(new byte[] { 1 })).Height;

        await AssertStopsAsync(cluster.UpgradeAsync<DearerEntries>(0), height);
    }

    [Fact]
    public async Task A_new_build_of_a_plain_state_machine_that_changes_a_result_stops()
    {
        await using var cluster = await CreateAsync<Plain>("memory");
        var height = (await cluster.Client.SubmitAsync(new byte[] { 1 })).Height;

        await AssertStopsAsync(cluster.UpgradeAsync<DearerPlain>(0), height);
    }

    /// <summary>Follows docs/operate/faulty-rules.md, "The state machine is not deterministic".</summary>
    [Theory]
    [Trait("Run", "long")]
    [InlineData(1)]
    [InlineData(4)]
    public async Task A_rule_that_is_not_deterministic_is_repaired_by_the_steps_of_the_manual(int replicas)
    {
        await using var cluster = await CreateAsync<LocalShop>("disk", replicas);
        var all = Enumerable.Range(0, replicas).ToList();
        var height = await OrderAsync(cluster);

        foreach (var replica in all)
            await cluster.KillAsync(replica);
        if (replicas == 1)
            await AssertStopsAsync(cluster.UpgradeAsync<Shop>(0), height);
        foreach (var replica in all)
        {
            await cluster.KillAsync(replica);
            Directory.Delete(Path.Combine(cluster.DataDirectoryOf(replica), "checksums"), recursive: true);
            Directory.Delete(Path.Combine(cluster.DataDirectoryOf(replica), "state", "live"), recursive: true);
        }

        foreach (var replica in all)
            await cluster.UpgradeAsync<Shop>(replica);

        await cluster.WhenSameStateAsync();
        Assert.Equal(107, await new TypedClient(cluster.Client).ReadAsync(new GetPrice()));
        await cluster.KillAsync(0);
        Assert.Contains("equal their stored", new AuditPlan(cluster.GenesisFile, [Archive]).Run(new Shop()), StringComparison.Ordinal);
        await AssertStopsAsync(cluster.UpgradeAsync<DearerShop>(0), height);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Offline_commands_stop_at_the_block_that_a_program_changes_unless_they_ignore_the_checksums()
    {
        await using var cluster = await CreateAsync<Shop>("memory");
        var height = await OrderAsync(cluster);
        var (genesis, backup) = (cluster.GenesisFile, await BackUpAsync(cluster));
        await cluster.KillAsync(0);
        var rows = new ViewRequest(InspectedView.Rows, 10) { Rows = new("prices") };
        OfflinePlan[] plans =
        [
            new DrillPlan(genesis, backup), new AuditPlan(genesis, [Archive]), new InspectionPlan(genesis, backup, rows),
            new ExportPlan(genesis, backup, rows, _files.File("rows")),
        ];

        foreach (var plan in plans)
        {
            AssertDiffers(Assert.Throws<StoreException>(() => plan.Run(new DearerShop())), height);
            (plan with { IgnoresChecksums = true }).Run(new DearerShop());
        }

        Assert.Contains("equal their stored checksums", plans[0].Run(new Shop()), StringComparison.Ordinal);
        Assert.Contains("the old program wrote prices: 107", RehearsalProblem(new Shop()), StringComparison.Ordinal);
        Assert.StartsWith($"block {height.Number}, compared with its checksum", RehearsalProblem(new DearerShop()), StringComparison.Ordinal);

        string RehearsalProblem(Shop old) =>
            Assert.Throws<TestKitException>(() => Rehearsal.Check(old, new DearerShop(), genesis, cluster.DataDirectoryOf(0))).Message;
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_restored_replica_stops_at_a_changed_rule_and_a_false_copy_beside_an_honest_one_stops_nothing()
    {
        await using var cluster = await CreateAsync<Shop>("memory");
        var height = await OrderAsync(cluster);
        await OrderAsync(cluster);
        var backup = await BackUpAsync(cluster);
        await cluster.KillAsync(0);

        Assert.Null(Restore(cluster, backup));
        await AssertStopsAsync(cluster.UpgradeAsync<DearerShop>(0), height);
        await cluster.KillAsync(0);
        Falsify(Archive, height);
        Assert.Contains($"different checksums of block {height.Number},", Restore(cluster, Archive, backup), StringComparison.Ordinal);
        await cluster.UpgradeAsync<Shop>(0);

        Assert.Equal(107, await new TypedClient(cluster.Client).QueryAsync(new GetPrice()));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task The_false_checksum_of_one_replica_does_not_get_into_a_backup()
    {
        await using var cluster = await CreateAsync<Shop>("memory", replicas: 4);
        var height = await OrderAsync(cluster);
        await cluster.WhenSameStateAsync();
        Falsify(cluster.DataDirectoryOf(0), height);

        var drill = new DrillPlan(cluster.GenesisFile, await BackUpAsync(cluster));

        drill.Run(new Shop());
        AssertDiffers(Assert.Throws<StoreException>(() => drill.Run(new DearerShop())), height);
    }

    [Theory]
    [Trait("Run", "long")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_drill_and_a_rehearsal_move_the_state_to_disk_and_leave_the_copy_unchanged(bool isPaged)
    {
        await using var cluster = await CreateAsync<Shop>("disk", limits: ChainOptions.Default.Limits with
        {
            SnapshotBlocks = 16,
            PagedCheckpoints = isPaged,
        });
        while ((await OrderAsync(cluster)).Number < 50)
            continue;
        var (drilled, rehearsed) = (new Shop(), new Shop());
        var drill = new DrillPlan(cluster.GenesisFile, await BackUpAsync(cluster));
        await cluster.KillAsync(0);
        var rehearsal = new RehearsalPlan(cluster.GenesisFile, cluster.DataDirectoryOf(0), _files.File("small")) { BeginsVersions = true };

        Assert.Equal(drill.Run(new Shop()), (drill with { MaxMemoryBytes = 0 }).Run(drilled));
        (rehearsal with { MaxMemoryBytes = 0 }).Run(rehearsed);
        (rehearsal with { TranscriptFile = _files.File("large") }).Run(new Shop());

        Assert.All([drilled, rehearsed], shop => Assert.Equal(0, Assert.IsType<OverlayEntries>(EntriesOf(shop)).ChangedBytes));
        Assert.StartsWith("end\t", File.ReadLines(_files.File("small")).Last(), StringComparison.Ordinal);
        Assert.Equal(File.ReadAllLines(_files.File("large")), File.ReadAllLines(_files.File("small")));

        static IEntries EntriesOf(IStoredMachine shop) => shop.Store.Stored;
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_brief_rehearsal_describes_only_the_block_that_differs_and_notices_a_program_that_is_not_deterministic()
    {
        await using var cluster = await CreateAsync<Shop>("memory");
        var height = await OrderAsync(cluster);
        await OrderAsync(cluster);
        await cluster.KillAsync(0);
        var plan = new RehearsalPlan(cluster.GenesisFile, cluster.DataDirectoryOf(0), _files.File("transcript")) { IsBrief = true };
        var (brief, second) = (Run(plan, new Shop()), plan with { DescribedBlock = height.Number });

        var verdict = RehearsalVerdict.Of(brief, Run(plan, new DearerShop()));

        Assert.DoesNotContain(brief, line => line.Contains("Order", StringComparison.Ordinal));
        Assert.Equal((height.Number, height.Number), (verdict.UndescribedBlockOf(0), verdict.UndescribedBlockOf(1)));
        Assert.Single(Run(second, new Shop()), line => line.Contains("Order", StringComparison.Ordinal));
        verdict = verdict.WithDescription(0, Run(second, new Shop()));
        Assert.Null(verdict.UndescribedBlockOf(0));
        Assert.EndsWith(
            """Order{"cents":100}: the results are the same, but the old program wrote prices: 107, and the new one wrote prices: 119""",
            verdict.WithDescription(1, Run(second, new DearerShop())).Text,
            StringComparison.Ordinal);
        Assert.EndsWith("one is not deterministic", verdict.WithDescription(1, Run(second, new Shop())).Text, StringComparison.Ordinal);
        Assert.True(RehearsalVerdict.Of(Run(plan with { IsBrief = false }, new Shop()), brief).IsSame);

        static string[] Run(RehearsalPlan plan, Shop shop)
        {
            plan.Run(shop);
            return File.ReadAllLines(plan.TranscriptFile);
        }
    }

    private static async Task AssertStopsAsync(Task start, Height height) =>
        AssertDiffers(await Assert.ThrowsAnyAsync<Exception>(() => start), height);

    private static void AssertDiffers(Exception problem, Height height) =>
        Assert.Contains($"block {height.Number} {Differs}", problem.Message, StringComparison.Ordinal);

    private static async Task<Height> OrderAsync(TestCluster cluster) =>
        new(await new TypedClient(cluster.Client).SendAsync(new Order(100)));

    private static void Falsify(string directory, Height height)
    {
        using var folder = new ChecksumFolder(directory);
        var page = folder.Read(ChecksumPage.NumberOf(height));
        page.Update(one => one == height ? page.Find(one)!.Value with { Outcome = 1 } : null, folder, flushes: false);
    }

    private static string? Restore(TestCluster cluster, params string[] sources)
    {
        var genesis = Genesis.Load(cluster.GenesisFile);
        var copies = sources.Select(source => ChainCopy.Open(source, genesis, WorkProgress.None)).ToList();
        var plan = new RestorePlan(genesis, copies, new RestoreOptions(), WorkProgress.None);
        SafetyRecord record;
        using (var old = Open())
            record = old.LoadRecord()!;
        Directory.Delete(cluster.DataDirectoryOf(0), recursive: true);
        new Restoration(plan.History).Into(cluster.DataDirectoryOf(0), genesis);
        // Without its record, a lone validator would need a salvage.
        using (var restored = Open())
            restored.Persist(record);
        copies.ForEach(copy => copy.Dispose());
        return plan.Contradiction;

        IReplicaStore Open() => ReplicaStores.Open(cluster.DataDirectoryOf(0), Durability.Fsync, genesis.ChainId, genesis.Limits);
    }

    private async Task<string> BackUpAsync(TestCluster cluster)
    {
        var genesis = Genesis.Load(cluster.GenesisFile);
        using var key = ReplicaKeyFile.Load(Path.Combine(Path.GetDirectoryName(cluster.GenesisFile)!, "replica-0.key"), genesis);
        await using var file = File.Create(_files.File("backup"));
        await new BackupWriter(new ClientOptions { Genesis = genesis }, BackupKey.Of(key), file).WriteAsync(CancellationToken.None);
        return file.Name;
    }

    private Task<TestCluster> CreateAsync<T>(string store, int replicas = 1, ProtocolLimits? limits = null)
        where T : class, IStateMachine => TestCluster.CreateAsync<T>(new TestClusterOptions
        {
            Replicas = replicas,
            Chain = ChainOptions.Default,
            Limits = limits ?? ChainOptions.Default.Limits,
            Configure = (replica, host) =>
            {
                host.Configuration["HotStuff:State:Store"] = store;
                if (replica == 0)
                    host.Configuration["HotStuff:ArchiveDirectory"] = Archive;
                host.Services.AddSingleton(new Region(replica));
            },
        });

    public sealed record Region(int Tax);

    /// <summary>The result is the height of its block.</summary>
    public sealed record Order(long Cents) : ICommand<long>;

    public sealed record GetPrice : IQuery<long>;

    public class Shop : TypedStateMachine
    {
        private readonly Table<long, long> _prices = new("prices");

        public override string StateMachineName => "shop";

        protected virtual int Tax => 7;

        public long Apply(Order order)
        {
            _prices[_prices.Count] = order.Cents + Tax;
            return State.Context.Height.Number;
        }

        public long Query(GetPrice query) => _prices[0];
    }

    public sealed class DearerShop : Shop
    {
        protected override int Tax => 19;
    }

    public sealed class LocalShop(Region region) : Shop
    {
        protected override int Tax => region.Tax;
    }

    public class Entries : StoredStateMachine
    {
        public override string StateMachineName => "shop";

        protected virtual byte Price => 107;

        protected override void OnCommand(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result) =>
            State.Put(command, [Price]);

        protected override void OnQuery(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => result.Write(State.Find(query));
    }

    public sealed class DearerEntries : Entries
    {
        protected override byte Price => 119;
    }

    public class Plain : IStateMachine
    {
        public string StateMachineName => "shop";

        protected virtual byte Price => 107;

        public void Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result) => result.Write([Price]);

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => result.Write([Price]);

        public void Snapshot(IBufferWriter<byte> destination)
        {
        }

        public void Restore(ReadOnlySpan<byte> snapshot)
        {
        }

        public Digest Digest() => default;
    }

    public sealed class DearerPlain : Plain
    {
        protected override byte Price => 119;
    }

    public sealed record Remind : ICommand<int>;

    private sealed class Reminders(int result, bool writesAgain) : TypedStateMachine
    {
        private readonly Table<int, bool> _reminded = new("reminded");

        public string Apply(Do command)
        {
            Schedule(Now, new Remind());
            return "";
        }

        public int Apply(Remind remind)
        {
            if (!_reminded.ContainsKey(0) || writesAgain)
                _reminded[0] = true;
            return result;
        }
    }
}
