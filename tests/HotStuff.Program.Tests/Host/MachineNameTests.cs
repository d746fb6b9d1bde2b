using Akka.Configuration;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace HotStuff.Host.Tests;

/// <summary>Chains and data directories reject the wrong program.</summary>
public sealed class MachineNameTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private string Data => _directory.File("data");

    private string NameFile => Path.Combine(Data, "machine");

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("Run", "long")]
    public async Task The_data_of_a_service_rejects_other_programs_and_opens_after_its_class_is_renamed()
    {
        await KeygenAsync();
        await StartAndStopAsync(new Shop());

        var node = await Tool.RunAsync(Words("node --genesis @genesis.json --key @replica-0.key --data @data"));

        Assert.Contains("the class Shop of HotStuff.Program.Tests", node.FailedWith(2), StringComparison.Ordinal);
        await StartAndStopAsync(new RenamedShop());
    }

    [Fact]
    public void A_long_name_that_a_restore_has_left_in_a_private_file_is_not_mistaken_for_a_token()
    {
        Directory.CreateDirectory(Data);
        Configuration.ConfigurationFile.CreateSecret(NameFile, "wholesale-settlement"u8.ToArray());

        new MachineFile(Data).Record(new Wholesale());

        Assert.Contains("the class Wholesale", File.ReadAllText(NameFile), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_named_chain_rejects_another_program_before_it_creates_data()
    {
        await KeygenAsync("--machine shop --state-machine-version 1");

        var problem = await Assert.ThrowsAsync<ConfigurationProblemException>(() => StartAndStopAsync(new KeyValueStore()));

        Assert.StartsWith("the chain's state machine is 'shop', not 'kv'", problem.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Data));
    }

    [Theory]
    [InlineData("shop", "inspect @genesis.json --key-value tables")]
    [InlineData("shop", "inspect @genesis.json tables")]
    [InlineData("shop", "audit @ --export @commands")]
    [InlineData("shop", "provision --key @replica-0.key --out @production")]
    [InlineData("events", "audit @ --key-value")]
    public async Task A_command_without_the_right_program_names_it(string machine, string line)
    {
        await KeygenAsync($"--machine {machine} --state-machine-version 1");

        var result = await InProcess.RunAsync(Words($"{line} --genesis @genesis.json"));

        Assert.Contains($"the chain's state machine is '{machine}'", result.FailedWith(2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_name_that_some_replica_could_not_read_is_rejected() => Assert.Contains(
        "lower-case letters", (await InProcess.RunAsync(Words("keygen --out @ --machine Shop"))).FailedWith(2), StringComparison.Ordinal);

    [Fact]
    public void A_chain_before_typed_format_3_cannot_name_its_state_machine() => Assert.Contains(
        $"add --typed-format {Latest.Format}", new Consensus.ProtocolLimits { StateMachine = "shop", TypedFormat = 2 }.Problem(), StringComparison.Ordinal);

    [Theory]
    [InlineData(typeof(Shop), "shop")]
    [InlineData(typeof(RenamedShop), "renamed-shop")]
    [InlineData(typeof(HTTPLog_V2), "http-log-v2")]
    [InlineData(typeof(Book<Shop, int>), "book.shop.int32")]
    [InlineData(typeof(Hidden), "hidden")]
    [InlineData(typeof(Events), "events-862417b9")]
    [InlineData(typeof(Bücher), "bcher-958ec9bf")]
    [InlineData(typeof(账本), "fcaba660")]
    [InlineData(typeof(TheRegisterOfAllShipmentsBetweenTheMembers), "the-register-of-all-shi-010dc3d3")]
    public void Any_class_has_a_valid_name_that_never_changes(Type machine, string name) => Assert.Equal(name, Consensus.MachineNames.Of(machine));

    [Fact]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public async Task A_renamed_class_is_told_the_line_that_lets_it_start()
    {
        await KeygenAsync($"--machine {new Shop().StateMachineName} --state-machine-version 1");

        var problem = await Assert.ThrowsAsync<ConfigurationProblemException>(() => StartAndStopAsync(new RenamedShop()));

        Assert.EndsWith("public override string StateMachineName => \"shop\";", problem.Message, StringComparison.Ordinal);
        await StartAndStopAsync(new NamedShop());
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_chain_named_typed_admits_any_class_and_its_directory_keeps_that_name_for_a_rollback()
    {
        await KeygenAsync("--machine typed --state-machine-version 1");

        await StartAndStopAsync(new Shop(), AddItem(1));
        await StartAndStopAsync(new RenamedShop(), AddItem(2));

        Assert.Equal("typed", new MachineFile(Data).Name);
    }

    [Fact]
    public void The_name_is_part_of_the_chain_id()
    {
        var terms = KeyGenerator.Create("test", 1).Genesis.Terms;

        Assert.Distinct(((string?[])[null, "a", "b"]).Select(
            name => GenesisRules.ChainIdOf(terms with { Limits = terms.Limits with { StateMachine = name } })));
    }

    [Fact]
    public void A_service_can_choose_a_name_once_but_cannot_take_over_the_data_of_another()
    {
        Use(new Shop());
        Assert.Throws<ConfigurationProblemException>(() => Use(new Library()));
        Use(new NamedShop());
        Assert.Throws<ConfigurationProblemException>(() => Use(new RenamedShop()));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_service_neither_names_nor_damages_unnamed_data_of_the_key_value_store()
    {
        await KeygenAsync();
        await StartAndStopAsync(new KeyValueStore(), IncrementTo(1));
        File.Delete(NameFile);

        var problem = await Assert.ThrowsAsync<ConfigurationProblemException>(() => StartAndStopAsync(new Shop()));
        Assert.Contains("use hotstuff with --machine kv", problem.Message, StringComparison.Ordinal);
        await StartAndStopAsync(new KeyValueStore(), IncrementTo(2));

        // A crash before the first checkpoint leaves only blocks, and the versions that wrote no name wrote no checksums.
        Directory.Delete(Path.Combine(Data, "state"), recursive: true);
        Directory.Delete(Path.Combine(Data, "checksums"), recursive: true);
        await StartAndStopAsync(new Shop(), AddItem(1));
        await StartAndStopAsync(new KeyValueStore(), IncrementTo(3));
        Assert.False(File.Exists(NameFile));

        static Func<IHotStuffClient, Task> IncrementTo(int sum) => async client => Assert.Equal(
            [(byte)('0' + sum)],
            KeyValueResult.TryRead((await client.SubmitAsync(KeyValueCommand.Increment("n"u8, 1))).Result)!.Value.ToArray());
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Only_the_service_whose_tables_it_has_names_unnamed_data()
    {
        await KeygenAsync();
        await StartAndStopAsync(new Shop(), AddItem(1));
        File.Delete(NameFile);

        await Assert.ThrowsAsync<ContractException>(() => StartAndStopAsync(new Library()));
        await StartAndStopAsync(new Shop(), AddItem(2));
        Assert.Equal("typed", new MachineFile(Data).Name);

        File.Delete(NameFile);
        await StartAndStopAsync(new KeyValueStore(), async client => await client.SubmitAsync(KeyValueCommand.Delete("items\u0001"u8)));
        await StartAndStopAsync(new Shop(), AddItem(3));
    }

    [Fact]
    public void A_built_in_machine_is_recorded_as_version_0_3_0_reads_it()
    {
        Use(new KeyValueStore());

        Assert.Equal("kv", File.ReadAllText(NameFile));
    }

    private static Func<IHotStuffClient, Task> AddItem(int count) =>
        async client => Assert.Equal(count, await new TypedClient(client).SendAsync(new Count()));

    private void Use(IStateMachine machine)
    {
        var file = new MachineFile(Data);
        file.Require(machine);
        file.Record(machine);
    }

    /// <summary>A word that begins with @ is a path in the test's folder.</summary>
    private string[] Words(string line) =>
        [.. line.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(word => word[0] == '@' ? _directory.File(word[1..]) : word)];

    private async Task KeygenAsync(string options = "") =>
        (await InProcess.RunAsync(Words($"keygen --replicas 1 --base-port {FreePorts.BasePort(1)} --out @ {options}"))).Succeeded();

    private async Task StartAndStopAsync(IStateMachine machine, Func<IHotStuffClient, Task>? use = null)
    {
        var genesis = Genesis.Load(_directory.File("genesis.json"));
        using var signer = ReplicaKeyFile.Load(_directory.File("replica-0.key"), genesis);
        var settings = NodeSettings.From(ConfigurationFactory
            .ParseString("hotstuff { durability = os, ops.enabled = off, log-level = off }").WithFallback(NodeConfiguration.Reference));
        await using var node = await ReplicaNode.StartAsync(settings with { DataDirectory = Data }, genesis, signer, machine);
        if (use is null)
            return;
        await using var client = await HotStuffClient.ConnectAsync(new ClientOptions { Genesis = genesis });
        await use(client).Soon();
    }

    public sealed record Count : ICommand<int>;

    public class Shop : TypedStateMachine
    {
        private readonly Table<int, int> _items = new("items");

        public int Apply(Count command) => _items[_items.Count] = _items.Count + 1;
    }

    public sealed class RenamedShop : Shop;

    private sealed class Wholesale : Shop
    {
        public override string StateMachineName => "wholesale-settlement";
    }

    private sealed class HTTPLog_V2 : Shop;

    private sealed class Book<TOne, TOther> : Shop
    {
        public (TOne, TOther) Kinds { get; }
    }

    private sealed class Events : Shop;

    private sealed class Bücher : Shop;

    private sealed class 账本 : Shop;

    private sealed class TheRegisterOfAllShipmentsBetweenTheMembers : Shop;

    public sealed class NamedShop : Shop
    {
        public override string StateMachineName => "shop";
    }

    public sealed class Library : TypedStateMachine
    {
        private readonly Table<int, int> _books = new("books");

        public int Apply(Count command) => _books.Count;
    }
}

file sealed class Hidden : MachineNameTests.Shop;
