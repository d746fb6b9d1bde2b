using System.Reflection;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests;

/// <summary>Every way to create a chain gives <see cref="ChainOptions.Default"/>, apart from the differences listed here.</summary>
[Trait("Run", "long"), Trait("Stage", "manual")]
public sealed class DefaultChainTests : IDisposable
{
    private static readonly ChainOptions Expected = new()
    {
        Protocol = "hotstuff2",
        Leaders = "shuffled",
        Signatures = "ed25519",
        Limits = new ProtocolLimits
        {
            SignedCommands = true,
            BatchDigests = true,
            PagedCheckpoints = true,
            TypedFormat = 6,
            MaxCommandBytes = 256 * 1024,
            ResponseQuota = 64L << 30,
        },
        StateMachineVersion = 1,
    };

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_library_creates_the_default_chain() => Assert.Equal(Expected, TermsOf(KeyGenerator.Create("test", 4).Genesis));

    [Fact]
    public async Task Keygen_creates_the_default_chain()
    {
        await RunAsync("keygen", "--out", _directory.File("out"));

        Assert.Equal(Expected, TermsIn("out/genesis.json"));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task Provision_names_the_key_value_store_which_stores_no_responses()
    {
        await RunAsync("provision", "--hosts", "a", "--open", "--out", _directory.File("out"));

        Assert.Equal(Expected with { Limits = Expected.Limits with { StateMachine = "kv", ResponseQuota = null } }, TermsIn("out/operator/genesis.json"));
    }

    [Theory]
    [InlineData(1 << 20, (1 << 20) + (256 << 10), "--command-bytes", "1MiB")]
    [InlineData(400 << 10, 512 << 10, "--command-bytes", "400KiB")]
    [InlineData(64 << 10, 128 << 10, "--block-bytes", "128KiB")]
    public async Task The_sizes_of_commands_and_blocks_follow_each_other(int command, int block, params string[] options)
    {
        await RunAsync(["keygen", "--out", _directory.File("out"), .. options]);

        var limits = TermsIn("out/genesis.json").Limits;
        Assert.Equal((command, block), (limits.MaxCommandBytes, limits.MaxBlockBytes));
    }

    [Theory]
    [InlineData(null, 1, "--response-quota 64GiB")]
    [InlineData("typed", 2, "--response-quota 64GiB --storage-quota 2GiB")]
    [InlineData("kv", 2, "--storage-quota 2GiB")]
    public void An_update_adds_only_the_quotas_that_a_chain_lacks(string? machine, int authorities, string quotas)
    {
        var keys = new ClientAuthorities(Enumerable.Range(0, authorities).Select(i => TestKit.TestAuthorities.OwnerOf($"{i}")));
        var limits = Expected.Limits with { TypedFormat = 4, StateMachine = machine, Authorities = keys, ResponseQuota = null, HistoryQuota = 1 << 20 };

        Assert.Equal($"--typed-format {ProtocolLimits.LatestTypedFormat} {quotas}", string.Join(' ', new LimitOptions().ToUpdate(limits)));
    }

    [PlatformTheory(Needs.Ecdsa)]
    [InlineData(64L << 30)]
    [InlineData(1L << 30, "--response-quota", "1GiB")]
    [InlineData(null, "--response-quota", "none")]
    public async Task A_provisioned_program_gets_a_response_quota(long? quota, params string[] options)
    {
        await RunAsync(["provision", "--hosts", "a", "--program", "/opt/shop/Shop", "--out", _directory.File("out"), .. Named(options)]);

        Assert.Equal(quota, TermsIn("out/operator/genesis.json").Limits.ResponseQuota);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task The_claims_for_data_and_backups_have_room_for_a_full_response_quota()
    {
        await RunAsync(
            "provision", "--kubernetes", "--hosts", "a", "--program", "/app/Shop", "--machine=shop", "--state-machine-version=1", "--response-quota", "10GiB", "--backups", "/backups",
            "--out", _directory.File("out"));

        var files = Directory.GetFiles(_directory.File("out"), "*.yaml", SearchOption.AllDirectories);
        var lines = files.SelectMany(File.ReadLines).Select(line => line.Trim()).ToList();
        Assert.Contains("storage: 40Gi", lines);
        Assert.Contains("storage: 180Gi", lines);
    }

    [Theory]
    [InlineData(2L << 30, 8L << 30)]
    [InlineData(3L << 30, 1L << 30, "--storage-quota", "3GiB", "--history-quota", "1GiB")]
    [InlineData(null, null, "--storage-quota", "none", "--history-quota", "none")]
    public async Task A_chain_of_several_owners_gets_quotas_for_storage_and_history(long? storage, long? history, params string[] options)
    {
        await RunAsync("member", "create", "alpha", "--host", "a", "--authority", "--out", _directory.File("a"));
        await RunAsync("member", "create", "beta", "--host", "b", "--authority", "--out", _directory.File("b"));
        string[] members = [_directory.File("a/alpha.member.json"), _directory.File("b/beta.member.json")];

        await RunAsync(["member", "assemble", .. members, "--chain", "test", "--out", _directory.File("genesis.json"), .. Named(options)]);
        var assembled = TermsIn("genesis.json").Limits;
        await RunAsync(["keygen", "--authorities", string.Join(',', assembled.Authorities!.Keys), "--out", _directory.File("out"), .. options]);

        Assert.All([assembled, TermsIn("out/genesis.json").Limits], limits => Assert.Equal((storage, history), (limits.StorageQuota, limits.HistoryQuota)));
    }

    [Fact]
    public void The_library_gives_several_owners_the_same_quotas()
    {
        ChainOwner[] owners = [new(TestKit.TestAuthorities.OwnerOf("alpha"), "alpha"), new(TestKit.TestAuthorities.OwnerOf("beta"), "beta")];

        var limits = KeyGenerator.Create("test", 1, new ChainOptions { Owners = owners }).Genesis.Limits;

        Assert.Equal((64L << 30, 2L << 30, 8L << 30), (limits.ResponseQuota, limits.StorageQuota, limits.HistoryQuota));
    }

    [Fact]
    public async Task Members_assemble_the_default_chain()
    {
        await RunAsync("member", "create", "alpha", "--host", "a", "--out", _directory.Path);
        string[] assemble =
            ["member", "assemble", _directory.File("alpha.member.json"), "--chain", "test", "--open", "--out", _directory.File("genesis.json")];

        Assert.Contains("--program is missing", (await InProcess.RunAsync(assemble)).FailedWith(2), StringComparison.Ordinal);
        await RunAsync(Named(assemble));

        var terms = TermsIn("genesis.json");
        Assert.Equal("alpha", Assert.Single(terms.Limits.Owners.All).Name);
        Assert.Equal(Expected with { Limits = Expected.Limits with { Owners = terms.Limits.Owners, StateMachine = "shop" } }, terms);
    }

    [Fact]
    public async Task A_key_ceremony_creates_the_default_chain_with_threshold_signatures()
    {
        await RunAsync(
            "keygen", "--distributed", "--replicas", "1", "--replica", "0", "--wait", "60s",
            "--exchange", _directory.File("exchange"), "--out", _directory.File("out"));

        Assert.Equal(Expected with { Signatures = "bls" }, TermsIn("out/genesis.json"));
    }

    [Theory]
    [InlineData(10_000, true, "demo")]
    [InlineData(10_000, true, "bench")]
    [InlineData(10_000, false, "bench", "--durability", "memory")]
    [InlineData(10_000, true, "bench", "--durability", "memory", "--checkpoints", "pages")]
    [InlineData(1_000, true, "up")]
    public void A_local_cluster_differs_only_in_its_snapshots(int snapshotBlocks, bool isIncremental, params string[] command)
    {
        var arguments = Program.CommandLine.Parse(command);
        var options = arguments.CommandResult.Command.GetType().GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
            .Select(field => field.GetValue(arguments.CommandResult.Command)).OfType<ClusterOptions>().Single();

        var genesis = options.Read(arguments).CreateFiles(new ClusterDirectory(_directory.Path));

        var limits = Expected.Limits with { SnapshotBlocks = snapshotBlocks, PagedCheckpoints = isIncremental };
        Assert.Equal(Expected with { Limits = limits }, TermsOf(genesis));
    }

    [Fact]
    public void The_leader_election_follows_the_protocol() =>
        Assert.Equal("round-robin", KeyGenerator.Create("test", 4, ChainOptions.Default with { Protocol = "fast" }).Genesis.Leaders);

    [Fact]
    public void New_limits_are_those_of_the_default_chain() => Assert.Equal(Expected.Limits with { ResponseQuota = null }, new ProtocolLimits());

    [Fact]
    public void The_library_creates_no_chain_in_an_old_format() => Assert.All<ProtocolLimits>(
        [ProtocolLimits.Oldest, new() { BatchDigests = false }, new() { TypedFormat = Latest.Format - 1 }],
        limits => Assert.Contains(
            "old format",
            Assert.Throws<ConfigurationProblemException>(() => KeyGenerator.Create("test", 4, new() { Limits = limits })).Message,
            StringComparison.Ordinal));

    [Theory]
    [InlineData("keygen")]
    [InlineData("provision", "--hosts", "a")]
    [InlineData("member", "assemble", "--chain", "test")]
    public async Task No_command_creates_a_chain_in_an_old_typed_format(params string[] command) => Assert.Contains(
        "--typed-format",
        (await InProcess.RunAsync([.. command, "--typed-format", "4", "--out", _directory.File("out")])).FailedWith(2),
        StringComparison.Ordinal);

    private static async Task RunAsync(params string[] arguments) => (await InProcess.RunAsync(arguments)).Succeeded();

    private static string[] Named(string[] options) => [.. options, "--machine=shop", "--state-machine-version=1"];

    private static ChainOptions TermsOf(Genesis genesis) => new()
    {
        Protocol = genesis.Protocol,
        Leaders = genesis.Leaders,
        Signatures = genesis.Signatures,
        Limits = genesis.Limits,
        StateMachineVersion = genesis.Terms.StateMachineVersion,
    };

    private ChainOptions TermsIn(string file) => TermsOf(Genesis.Load(_directory.File(file)));
}
