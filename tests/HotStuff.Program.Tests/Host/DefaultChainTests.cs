using System.Reflection;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests;

/// <summary>Every way to create a chain gives <see cref="ChainOptions.Default"/>, apart from the differences listed here.</summary>
public sealed class DefaultChainTests : IDisposable
{
    private static readonly ChainOptions Expected = new()
    {
        Protocol = "hotstuff2",
        Leaders = "shuffled",
        Signatures = "ed25519",
        Limits = new ProtocolLimits { SignedCommands = true, BatchDigests = true, PagedCheckpoints = true, TypedFormat = 5 },
    };

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_library_creates_the_default_chain() => Assert.Equal(Expected, TermsOf(KeyGenerator.Create("test", 4).Genesis));

    [Theory]
    [InlineData("genesis.json", "keygen")]
    [PlatformData(Needs.Ecdsa, "operator/genesis.json", "provision", "--hosts", "a", "--open")]
    public async Task A_command_creates_the_default_chain(string genesis, params string[] command)
    {
        await RunAsync([.. command, "--out", _directory.File("out")]);

        Assert.Equal(Expected, TermsIn($"out/{genesis}"));
    }

    [PlatformTheory(Needs.Ecdsa)]
    [InlineData(64L << 30)]
    [InlineData(1L << 30, "--response-quota", "1GiB")]
    [InlineData(null, "--response-quota", "none")]
    [InlineData(null, "--typed-format", "2")]
    public async Task A_provisioned_program_gets_a_response_quota(long? quota, params string[] options)
    {
        await RunAsync(["provision", "--hosts", "a", "--program", "/opt/shop/Shop", "--out", _directory.File("out"), .. options]);

        Assert.Equal(quota, TermsIn("out/operator/genesis.json").Limits.ResponseQuota);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task The_claims_for_data_and_backups_have_room_for_a_full_response_quota()
    {
        await RunAsync(
            "provision", "--kubernetes", "--hosts", "a", "--program", "/app/Shop", "--response-quota", "10GiB", "--backups", "/backups",
            "--out", _directory.File("out"));

        var files = Directory.GetFiles(_directory.File("out"), "*.yaml", SearchOption.AllDirectories);
        var lines = files.SelectMany(File.ReadLines).Select(line => line.Trim()).ToList();
        Assert.Contains("storage: 40Gi", lines);
        Assert.Contains("storage: 180Gi", lines);
    }

    [Theory]
    [InlineData(8L << 30)]
    [InlineData(1L << 30, "--history-quota", "1GiB")]
    [InlineData(null, "--history-quota", "none")]
    [InlineData(null, "--typed-format", "3")]
    public async Task A_chain_of_several_owners_gets_a_history_quota(long? quota, params string[] options)
    {
        await RunAsync("member", "create", "alpha", "--host", "a", "--authority", "--out", _directory.File("a"));
        await RunAsync("member", "create", "beta", "--host", "b", "--authority", "--out", _directory.File("b"));
        string[] members = [_directory.File("a/alpha.member.json"), _directory.File("b/beta.member.json")];

        await RunAsync(["member", "assemble", .. members, "--chain", "test", "--out", _directory.File("genesis.json"), .. options]);
        var assembled = TermsIn("genesis.json").Limits;
        await RunAsync(["keygen", "--authorities", string.Join(',', assembled.Authorities!.Keys), "--out", _directory.File("out"), .. options]);

        Assert.Equal((quota, quota), (assembled.HistoryQuota, TermsIn("out/genesis.json").Limits.HistoryQuota));
    }

    [Fact]
    public async Task Members_assemble_the_default_chain()
    {
        await RunAsync("member", "create", "alpha", "--host", "a", "--out", _directory.Path);
        await RunAsync(
            "member", "assemble", _directory.File("alpha.member.json"), "--chain", "test", "--open", "--out", _directory.File("genesis.json"));

        var terms = TermsIn("genesis.json");
        Assert.Equal("alpha", Assert.Single(terms.Limits.Owners.All).Name);
        Assert.Equal(Expected with { Limits = Expected.Limits with { Owners = terms.Limits.Owners, ResponseQuota = 64L << 30 } }, terms);
    }

    [Fact]
    public async Task A_key_ceremony_creates_the_default_chain_with_threshold_signatures()
    {
        await RunAsync(
            "keygen", "--distributed", "--replicas", "1", "--replica", "0", "--wait", "60",
            "--exchange", _directory.File("exchange"), "--out", _directory.File("out"));

        Assert.Equal(Expected with { Signatures = "bls" }, TermsIn("out/genesis.json"));
    }

    [Theory]
    [InlineData(10_000, true, "demo")]
    [InlineData(10_000, true, "bench")]
    [InlineData(10_000, false, "bench", "--durability", "memory")]
    [InlineData(10_000, true, "bench", "--durability", "memory", "--checkpoints", "pages")]
    [InlineData(1_000, true, "up")]
    [InlineData(64, false, "chaos")]
    [InlineData(64, true, "chaos", "--checkpoints", "pages")]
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
    public void The_released_generator_keeps_its_older_chain() => Assert.Equal(
        Expected with { Protocol = "chained", Limits = new ProtocolLimits { SignedCommands = true } },
        TermsOf(KeyGenerator.Generate("test", 4).Genesis));

    [Fact]
    public void The_leader_election_follows_the_protocol() =>
        Assert.Equal("round-robin", KeyGenerator.Create("test", 4, ChainOptions.Default with { Protocol = "fast" }).Genesis.Leaders);

    [Fact]
    public void Limits_that_would_select_unsigned_commands_are_rejected()
    {
        var options = new ChainOptions { Limits = new ProtocolLimits { SnapshotBlocks = 50 } };

        var problem = Assert.Throws<ConfigurationProblemException>(() => KeyGenerator.Create("test", 4, options));

        Assert.Contains("ChainOptions.Default.Limits with", problem.Message, StringComparison.Ordinal);
    }

    private static async Task RunAsync(params string[] arguments) => (await InProcess.RunAsync(arguments)).Succeeded();

    private static ChainOptions TermsOf(Genesis genesis) =>
        new() { Protocol = genesis.Protocol, Leaders = genesis.Leaders, Signatures = genesis.Signatures, Limits = genesis.Limits };

    private ChainOptions TermsIn(string file) => TermsOf(Genesis.Load(_directory.File(file)));
}
