using HotStuff.Crypto;

namespace HotStuff.Typed.Tests;

/// <summary>New indexes and migrations, which typed format 3 spreads over many blocks.</summary>
[Trait("Run", "long")]
public sealed class VersionStartTests
{
    [Fact]
    public void A_block_indexes_a_limited_number_of_rows_and_the_old_version_runs_until_the_last()
    {
        var chain = Upgrading(new SlowClub(), rows: 35);

        chain.Run(Envelope.Tick, Envelope.Tick, Envelope.Tick);

        Assert.Equal(2 * 10, chain.IndexEntries.Count);
        Assert.Equal(("Failed", "35"), (chain.Query(new FindMail("m34")), chain.Query(new SumFees())));
        Assert.Contains("mail (building)", chain.State.Inspector.Machine.Tables()[0].Indexes);
        Assert.Equal(["1", "1", "2"], Enumerable.Range(0, 3).Select(_ => chain.Send(new Enroll(0, 0))).ToList());
        Assert.StartsWith("Refused DuplicateKey", chain.Send(new Enroll(99, 1, "m34")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Writes_during_the_build_give_the_index_that_one_block_would_build_also_from_every_snapshot(int seed)
    {
        var random = new Random(seed);
        var (stepped, atOnce) = (Upgrading(new RunTwice(() => new SlowClub()), rows: 300), new ClubChain(new Club()));
        atOnce.Send(new Enroll(0, 300));
        for (var block = 0; block < 22; block++)
        {
            var id = random.Next(-20, 150);
            object command = block % 3 == 0 ? new Expel(id) : new Enroll(id, 3, block == 20 ? new string('x', 1_100) : $"m{random.Next(300)}");
            Assert.Equal(atOnce.Send(command), stepped.Send(command));
        }

        atOnce.Enter(version: 2);
        Assert.Equal("2", atOnce.Send(new Enroll(0, 0)));
        Assert.Contains("2", Enumerable.Range(0, 20).Select(_ => stepped.Send(new Enroll(0, 0))));
        Assert.Equal(atOnce.IndexEntries, stepped.IndexEntries);
        Assert.DoesNotContain(stepped.Machine.EntriesOf(), entry => entry.Key is [0, (byte)OwnEntry.Walk]);
    }

    [Fact]
    public void A_client_that_adds_rows_faster_than_a_step_cannot_delay_the_version()
    {
        var chain = Upgrading(new SlowClub(), rows: 35);

        Assert.Equal(["1", "1", "1", "2"], Enumerable.Range(1, 4).Select(block => chain.Send(new Enroll(100 * block, 50))).ToList());
    }

    [Fact]
    public void No_request_or_timer_sees_a_half_migrated_table_and_each_row_is_migrated_once()
    {
        var chain = new ClubChain(new RunTwice(() => new MigratingClub()));
        chain.Send(new Enroll(0, 35), key: 1);
        chain.Send(new Enroll(50, 1, Seconds: 5));
        chain.Enter(version: 2);
        for (var block = 0; block < 3; block++)
            chain.Run(Envelope.Tick);

        Assert.Equal("Migrating", chain.Send(new Enroll(60, 1), key: 2));
        Assert.Equal("Migrating", chain.Query(new SumFees()));
        Assert.Equal("Migrating", chain.Query(new PageRequest(0, 0, long.MaxValue).Write()));
        Assert.Equal("Migrating", chain.Run(ClubChain.QueryOf(new SumFees())));
        Assert.Equal("1", chain.Send(new Enroll(0, 35), key: 1));
        Assert.Equal("2", chain.Send(new Enroll(60, 1), key: 2));

        Assert.Equal("3502", chain.Query(new SumFees()));
        Assert.Null(Assert.Single(chain.Machine.ChangesOf(), change => change.StartsVersion).Rows);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(Latest.Format)]
    public void A_migration_rolls_back_and_lists_the_rows_for_which_it_throws_and_migrates_the_others(int format)
    {
        var chain = Upgrading(new PickyClub(), rows: 35, format);

        for (var block = 0; block < 8; block++)
            chain.Run(Envelope.Tick);

        // Row 0 has also counted the 32 successful visits.
        Assert.Equal($"{(32 * 100) + 3 + 32}", chain.Query(new SumFees()));
        Assert.Equal(("1", "1", 2 * 35), (chain.Query(new FindMail("m7")), chain.Query(new FindMail("m8")), chain.IndexEntries.Count));
        Assert.Equal(["2 migration fellows 34", "2 migration fellows 7", "2 migration fellows 8"], UnmigratedOf(chain));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(Latest.Format)]
    public void A_write_that_an_index_rejects_in_Begin_rolls_back_its_rows_and_timers_and_the_version_begins(int format)
    {
        var chain = Upgrading(new SeedingClub(), rows: 3, format);

        chain.Run(Envelope.Tick);

        Assert.Equal(("2", "300"), (chain.Send(new Enroll(0, 0)), chain.Query(new SumFees())));
        Assert.Equal(["2 Begin"], UnmigratedOf(chain));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4, "2 index inverse indexed 0", "2 index name indexed 2000", "2 read indexed -1", "2 read migrated -1")]
    [InlineData(Latest.Format, "2 index inverse indexed 0", "2 index name indexed 2000", "2 read indexed -1", "2 read migrated -1")]
    public void From_format_4_the_rows_that_a_new_version_cannot_read_or_index_are_listed(int format, params string[] expected)
    {
        var chain = new ClubChain(new Sizes(), format: 3);
        foreach (var size in (int[])[-1, 0, 1, 2, 2000])
            chain.Send(new Store(size));
        chain.Enter(version: 2, format);

        chain.Run(Envelope.Tick);

        Assert.Equal(expected, UnmigratedOf(chain));
    }

    [Fact]
    public void The_list_follows_the_writes_while_an_index_is_built()
    {
        var chain = Upgrading(new SlowClub(), rows: 100);

        chain.Send(new Enroll(0, 3, new string('x', 1_100)));
        chain.Send(new Enroll(0, 1));
        chain.Send(new Expel(1));

        Assert.Equal(["2 index mail fellows 2"], UnmigratedOf(chain));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_test_cluster_fails_with_the_exception_of_a_migration_and_keeps_running()
    {
        await using var cluster = await TestCluster.CreateAsync<PickyClub>(new() { Chain = new ChainOptions { StateMachineVersion = 1 }, Replicas = 1 });
        var club = new TypedClient(cluster.Client) { Patience = Eventually.Deadline };
        await club.SendAsync(new Enroll(0, 35));

        await Assert.ThrowsAsync<KeyNotFoundException>(() => cluster.BeginVersionAsync(2));
        Assert.Equal(2, await club.SendAsync(new Enroll(0, 0)));
    }

    [Fact]
    public void A_rehearsal_reports_the_exception_of_a_migration()
    {
        var club = new PickyClub();
        Upgrading(club, rows: 35);
        var next = new CommandContext { Height = new(2), Version = 2, TypedFormat = Latest.Format };

        Assert.Throws<KeyNotFoundException>(() => ((IVersionedMachine)club).StepTowardsVersion(next));
    }

    [Fact]
    public async Task A_test_in_memory_fails_once_with_the_exception_of_a_migration()
    {
        await using var client = new InMemoryClient(new PickyClub()) { Version = 1 };
        var club = new TypedClient(client);
        await club.SendAsync(new Enroll(0, 35));
        client.Version = 2;

        await Assert.ThrowsAsync<KeyNotFoundException>(async () => await club.SendAsync(new Enroll(0, 0)));
        Assert.Equal(2, await club.SendAsync(new Enroll(0, 0)));
    }

    [Theory]
    [InlineData(2, 2, null, 2)]
    [InlineData(2, 2, 3, 3)]
    [InlineData(2, 1, null, 2)]
    [InlineData(1, 2, null, 1)]
    [InlineData(1, 2, 3, 3)]
    [InlineData(2, 2, Latest.Format, Latest.Format)]
    [InlineData(Latest.Format, 2, null, Latest.Format)]
    public void A_draft_of_a_new_version_keeps_the_typed_format_unless_asked_and_warns_of_an_old_one(int format, int version, int? asked, int expected)
    {
        var current = FirstEpoch(format);

        var next = NextEpoch.Draft(current, limits: current.Limits with { TypedFormat = asked ?? format }, stateMachineVersion: version).Configuration;

        Assert.Equal(expected, next.Limits.TypedFormat);
        Assert.Equal(
            version == 2 && expected < 3,
            EpochReview.Changes(current.Terms, next.Terms).Any(line => line.Contains("indexes in one block", StringComparison.Ordinal)));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_rehearsal_reports_the_cost_or_failure_of_the_next_version_which_then_begins_on_disk()
    {
        await using var cluster = await TestCluster.CreateAsync<MigratingClub>(new()
        {
            Chain = new ChainOptions { StateMachineVersion = 1 },
            Replicas = 1,
            Configure = (_, host) => host.Configuration["HotStuff:State:Store"] = "disk",
        });
        var club = new TypedClient(cluster.Client) { Patience = Eventually.Deadline };
        await club.SendAsync(new Enroll(0, 35));
        await cluster.KillAsync(0);
        string Rehearse(Club next) => Rehearsal.Check(new SlowClub(), next, cluster.GenesisFile, cluster.DataDirectoryOf(0));

        Assert.Matches($@"\nversion 2 begins in 7 blocks of typed format {Latest.Format}: .* requests wait for 3 of the blocks$", Rehearse(new MigratingClub()));
        Assert.Contains(
            "the start of version 2: the new program fails: KeyNotFoundException",
            Assert.Throws<TestKitException>(() => Rehearse(new BrokenClub())).Message,
            StringComparison.Ordinal);

        await cluster.StartAsync(0);
        await cluster.BeginVersionAsync(2);
        Assert.Equal((3500, 1), (await club.QueryAsync(new SumFees()), await club.QueryAsync(new FindMail("m34"))));
    }

    [Fact]
    public void A_host_submits_ticks_until_the_version_has_begun()
    {
        var club = new MigratingClub();
        var chain = Upgrading(club, rows: 35);

        var ticks = 0;
        for (; ticks < 100 && club.Due.NeedsTick(DateTimeOffset.UnixEpoch, version: 2); ticks++)
            chain.Run(Envelope.Tick);

        Assert.Equal((7, "3500"), (ticks, chain.Query(new SumFees())));
    }

    private static EpochConfiguration FirstEpoch(int format) => EpochConfiguration.Of(
        KeyGenerator.CreateInAnyFormat("club", 1, new() { Limits = new() { TypedFormat = format } }).Genesis);

    internal static ClubChain Upgrading(IStateMachine club, int rows, int format = Latest.Format)
    {
        var chain = new ClubChain(club, format == Latest.Format ? format : Math.Min(format, 2));
        chain.Send(new Enroll(0, rows));
        chain.Enter(version: 2, format);
        return chain;
    }

    private static IEnumerable<string> UnmigratedOf(ClubChain chain) => chain.State.Inspector.Machine.Unmigrated(new(Limit: 10)).Items
        .Select(row => $"{row["version"]} {row["failed"]} {row["table"]} {row["key"]}".TrimEnd()).Order(StringComparer.Ordinal);

    public sealed record Store(int Size) : ICommand;

    public sealed record Sized(int Size)
    {
        public int Size { get; init; } = Size >= 0 ? Size : throw new ArgumentOutOfRangeException(nameof(Size));
    }

    private sealed class Sizes : TypedStateMachine
    {
        private static readonly TableIndex<int, Sized?> Inverse = new("inverse", row => 1 / row!.Size, since: 2);
        private static readonly TableIndex<string, Sized?> Name = new("name", row => new string('x', row!.Size), since: 2);

        private readonly Table<int, Sized?> _indexed = new("indexed", Inverse, Name);
        private readonly Table<int, Sized?> _migrated = new("migrated");

        public override int LatestVersion => 2;

        public void Apply(Store store) =>
            _indexed[store.Size] = _migrated[store.Size] = store.Size == 2 ? null : new Sized(0) with { Size = store.Size };

        protected override IReadOnlyList<TableMigration> MigrationsTo(int version) => [_migrated.ForEachRow((_, _) => { })];
    }

    private sealed class SeedingClub : Club
    {
        protected override IReadOnlyList<TableMigration> MigrationsTo(int version) =>
            [Fellows.ForEachRow((id, fellow) => Fellows[id] = fellow with { Fee = 100 })];

        protected override void Begin(int version)
        {
            if (version != 2)
                return;
            Schedule(Now, new Expel(2));
            Fellows.Remove(0);
            Fellows[-1] = new Fellow("m1");
        }
    }

    private sealed class PickyClub : SlowClub
    {
        protected override IReadOnlyList<TableMigration> MigrationsTo(int version) => version == 2 ? [Fellows.ForEachRow(Migrate)] : [];

        private void Migrate(int id, Fellow fellow)
        {
            Fellows[id] = fellow with { Fee = 100 };
            Fellows[0] = Fellows[0] with { Fee = Fellows[0].Fee + 1 };
            if (id is 7 or 8 or 34 && Fellows.Remove(id))
                Fellows[id] = id == 34 ? Fellows[-1] : fellow with { Mail = id == 7 ? "m1" : new string('x', 1100) };
        }
    }

    private sealed class BrokenClub : SlowClub
    {
        protected override void Begin(int version)
        {
            if (version == 2)
                Fellows[0] = Fellows[-1];
        }
    }
}
