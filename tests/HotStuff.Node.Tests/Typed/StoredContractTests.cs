using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Typed.Tests;

public sealed class StoredContractTests
{
    private const string Added = "misread the table suppliers of version 1. Stored: no such line. This program: index country of suppliers";

    /// <summary>Blocks replay to their checkpoints only if every later release writes these bytes.</summary>
    [Fact]
    public void The_stored_contract_is_part_of_the_format()
    {
        var machine = new Indexed();

        new Blocks(machine).Send(new AddSupplier(new(1, "DE")));

        Assert.Equal(
            "1\ttable suppliers\ttable suppliers: Int32 -> #1\n"
            + "1\ttable suppliers\tindex country of suppliers: String\n"
            + "1\ttable suppliers\ttype #1(id: Int32, country: String)\n",
            System.Text.Encoding.UTF8.GetString(machine.EntriesOf().Single(entry => entry.Key is [0, (byte)OwnEntry.Contract]).Value));
    }

    [Fact]
    public void A_build_with_a_further_table_replays_to_the_same_state()
    {
        var (old, next) = (new Suppliers(), new WithNotes());

        foreach (var machine in (Rules[])[old, next])
            new Blocks(machine).Send(new AddSupplier(new(1, "DE")));

        Assert.Equal(old.SnapshotOf(), next.SnapshotOf());
    }

    [Fact]
    public void The_contract_follows_a_new_version_on_a_restored_replica_as_on_the_others()
    {
        var (running, restored) = (new IndexedLater(), new IndexedLater());
        var chain = new Blocks(running);
        chain.Send(new AddSupplier(new(1, "DE")));
        ((IStateMachine)restored).Restore(running.SnapshotOf());

        foreach (var machine in (Rules[])[running, restored])
            new Blocks(machine) { Version = 2 }.Next().Run(Envelope.Tick);

        Assert.Equal(running.SnapshotOf(), restored.SnapshotOf());
        var problem = Assert.Throws<ContractException>(() => ((IStateMachine)new IndexedOtherwise()).Restore(running.SnapshotOf()));
        Assert.Contains("suppliers of version 2. Stored: index country", problem.Message, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Run", "long")]
    [InlineData(5)]
    [InlineData(Latest.Format)]
    public async Task A_build_that_adds_an_index_does_not_start_after_a_checkpoint_and_the_previous_one_does(int format)
    {
        await using var cluster = await CreateAsync(format);

        var problem = await Assert.ThrowsAnyAsync<Exception>(() => cluster.UpgradeAsync<Indexed>(0));

        Assert.Contains(Added, problem.Message, StringComparison.Ordinal);
        await cluster.UpgradeAsync<WithNotes>(0);
        Assert.Equal(20, await new TypedClient(cluster.Client).ReadAsync(new CountSuppliers()));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task The_state_itself_stops_such_a_build_in_a_directory_that_does_not_know_the_previous_one()
    {
        await using var cluster = await CreateAsync(ProtocolLimits.LatestTypedFormat);
        await cluster.KillAsync(0);
        File.Delete(Path.Combine(cluster.DataDirectoryOf(0), "build"));

        var problem = await Assert.ThrowsAnyAsync<Exception>(() => cluster.UpgradeAsync<Indexed>(0));

        Assert.Contains(Added, problem.Message, StringComparison.Ordinal);
        await cluster.UpgradeAsync<Suppliers>(0);
        Assert.Equal(20, await new TypedClient(cluster.Client).ReadAsync(new CountSuppliers()));
    }

    /// <summary>The file <c>build</c> of 0.7.0 has only its first line.</summary>
    [Theory]
    [Trait("Run", "long")]
    [InlineData(5)]
    [InlineData(Latest.Format)]
    public async Task Without_any_contract_the_stored_entries_stop_a_build_with_another_index(int format)
    {
        await using var cluster = await CreateAsync(format, isIndexed: format != 5);
        await cluster.KillAsync(0);
        var build = Path.Combine(cluster.DataDirectoryOf(0), "build");
        await File.WriteAllTextAsync(build, "earlier");
        Directory.Delete(Path.Combine(cluster.DataDirectoryOf(0), "checksums"), recursive: true);

        var problem = await Assert.ThrowsAnyAsync<Exception>(() => cluster.UpgradeAsync<IndexedInLowerCase>(0));

        Assert.Contains("misread the index country of suppliers", problem.Message, StringComparison.Ordinal);
        await File.WriteAllTextAsync(build, "");
        await cluster.UpgradeAsync<IndexedInLowerCase>(0);
    }

    [Theory]
    [InlineData(5, 40_000, false)]
    [InlineData(Latest.Format, 40_000, true)]
    [InlineData(Latest.Format, 20_000, false)]
    public void What_a_small_command_writes_counts_towards_the_next_snapshot(int format, int bytes, bool isDue)
    {
        var formats = Consensus.Tests.Formats.Default;
        var state = new ReplicatedState(new Suppliers(), formats.Limits with { SnapshotBytes = 64 * 1024, TypedFormat = format });
        var command = Envelope.Command(RequestKind.NamedCommand, new byte[16], 30_000, Envelope.Call(new Grow(bytes), TypedJson.Latest));
        var parent = new QuorumCertificate(new VoteStatement(Epoch.Genesis, default, default, Phase.Generic), new Signature(new byte[] { 1 }));
        CommandBatch[] batches = [formats.CreateBatch(new ClientId(1), 1, [command])];

        state.Execute(formats.CreateBlock(default, Epoch.Genesis, new View(1), Height.Genesis.Next, new ReplicaId(0), parent, batches));

        Assert.Equal(isDue, state.IsSnapshotDue);
    }

    private static async Task<TestCluster> CreateAsync(int format, bool isIndexed = false)
    {
        var options = new TestClusterOptions
        {
            Replicas = 1,
            Chain = ChainOptions.Default,
            Limits = ChainOptions.Default.Limits with { SnapshotBlocks = 16, TypedFormat = format },
        };
        var cluster = await (isIndexed ? TestCluster.CreateAsync<Indexed>(options) : TestCluster.CreateAsync<Suppliers>(options));
        for (var id = 0; id < 20; id++)
            await new TypedClient(cluster.Client).SendAsync(new AddSupplier(new(id, "DE")));
        await Eventually.Holds(async () =>
            await cluster.Client.StatusAsync(includeDigest: false, TimeSpan.FromSeconds(5)) is [{ Checkpoint.Number: > 0 }]);
        return cluster;
    }

    public sealed record Supplier(int Id, string Country);

    public sealed record AddSupplier(Supplier Supplier) : ICommand;

    public sealed record Grow(int Bytes) : ICommand;

    public sealed record CountSuppliers : IQuery<int>;

    public abstract class Rules(params TableIndex<Supplier>[] indexes) : TypedStateMachine
    {
        private readonly Table<int, Supplier> _rows = new("suppliers", indexes);

        public override string StateMachineName => "suppliers";

        public void Apply(AddSupplier add) => _rows[add.Supplier.Id] = add.Supplier;

        public void Apply(Grow grow) => _rows[0] = new Supplier(0, new string('x', grow.Bytes));

        public int Query(CountSuppliers count) => _rows.Count;
    }

    public sealed class Suppliers : Rules;

    public sealed class WithNotes : Rules
    {
        private readonly Table<int, string> _notes = new("notes");

        protected override void Begin(int version) => _ = _notes.Count;
    }

    public sealed class Indexed() : Rules(new TableIndex<string, Supplier>("country", row => row.Country));

    public sealed class IndexedInLowerCase() : Rules(new TableIndex<string, Supplier>("country", row => row.Country.ToLowerInvariant()));

    public sealed class IndexedLater() : Rules(new TableIndex<string, Supplier>("country", row => row.Country, since: 2))
    {
        public override int LatestVersion => 2;
    }

    public sealed class IndexedOtherwise() : Rules(new TableIndex<string, Supplier>("country", row => row.Country, unique: true, since: 2))
    {
        public override int LatestVersion => 2;
    }
}
