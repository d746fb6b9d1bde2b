using System.Runtime.Versioning;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests;

public sealed class DistributedKeygenTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private string Exchange => _directory.File("exchange");

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("Run", "long")]
    public async Task Operators_that_run_the_command_side_by_side_get_one_genesis_file_and_keys_of_which_a_quorum_signs()
    {
        var results = await Task.WhenAll(Enumerable.Range(0, 4).Select(i => RunAsync(i, "--replicas", "4", "--chain", "payments", "--wait", "50s")));

        Assert.All(results, result => result.Succeeded());
        var genesis = Genesis.Load(Out(0, "genesis.json"));
        Assert.Equal(("payments", "bls", 4), (genesis.Chain, genesis.Signatures, genesis.Committee.Size));
        Assert.All(Enumerable.Range(1, 3), i => Assert.Equal(File.ReadAllBytes(Out(0, "genesis.json")), File.ReadAllBytes(Out(i, "genesis.json"))));
        Assert.All(Enumerable.Range(0, 4), i => Assert.Equal(
            ["genesis.json", $"replica-{i}.key", $"replica-{i}.key.first-start"], Directory.GetFiles(_directory.File($"out-{i}")).Select(Path.GetFileName).Order()));

        var scheme = genesis.CreateScheme();
        byte[] statement = [1, 2, 3];
        var shares = Enumerable.Range(1, 3).Select(i =>
        {
            using var signer = ReplicaKeyFile.Load(Out(i, $"replica-{i}.key"), genesis);
            return new SignatureShare(signer.Replica, signer.SignShare(statement));
        }).ToArray();
        Assert.True(scheme.VerifyCombined(statement, Assert.IsType<CombineResult.Combined>(scheme.Combine(statement, shares)).Signature));

        var secrets = Enumerable.Range(0, 4).SelectMany(i => System.Text.Json.JsonElement.Parse(File.ReadAllText(Out(i, $"replica-{i}.key")))
            .EnumerateObject().Where(field => field.Name.EndsWith("Secret", StringComparison.Ordinal)).Select(field => field.Value.GetString()!)).ToArray();
        Assert.Equal(8, secrets.Length);
        var exchanged = string.Concat(Directory.GetFiles(Exchange).Select(File.ReadAllText));
        Assert.All(secrets, secret => Assert.DoesNotContain(secret, exchanged, StringComparison.OrdinalIgnoreCase));
    }

    [Theory]
    [InlineData("--chain=payments", 4_000)]
    [InlineData("--wide", 32_000)]
    [Trait("Run", "long")]
    public async Task A_ceremony_creates_a_chain_with_signed_commands(string option, int blockCommands)
    {
        (await RunAsync(0, "--replicas", "1", option)).Succeeded();

        var limits = Genesis.Load(Out(0, "genesis.json")).Limits;
        Assert.Equal((true, true, blockCommands), (limits.SignedCommands, limits.BatchDigests, limits.MaxBlockCommands));
    }

    [Fact]
    public async Task A_ceremony_that_began_with_an_old_format_founds_no_chain()
    {
        (await RunAsync(1, "--replicas", "2")).Succeeded();
        var state = Out(1, "replica-1.ceremony");
        var text = await File.ReadAllTextAsync(state);
        await File.WriteAllTextAsync(state, text.Replace($"\"typedFormat\": {ProtocolLimits.LatestTypedFormat}", "\"typedFormat\": 4", StringComparison.Ordinal));

        Assert.Contains("would found a chain in an old format", (await RunAsync(1)).FailedWith(1), StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Unix)]
    [UnsupportedOSPlatform("windows")]
    public async Task Only_its_owner_may_read_the_secrets_of_a_waiting_round()
    {
        (await RunAsync(1, "--replicas", "2")).Succeeded();

        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Out(1, "replica-1.ceremony")));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_waiting_round_names_the_missing_operators_and_can_be_repeated()
    {
        Assert.EndsWith("waiting for roster of r0; run the same command again when the files are there\n", (await RunAsync(1, "--replicas", "2")).Succeeded(), StringComparison.Ordinal);
        var state = Out(1, "replica-1.ceremony");
        var roster = Path.Combine(Exchange, "0-roster.replica-1.json");
        var published = await File.ReadAllTextAsync(roster);
        File.Delete(roster);

        // The terms need not be repeated, and a message that was lost is published again.
        Assert.Contains($"{roster}: published", (await RunAsync(1)).Succeeded(), StringComparison.Ordinal);
        Assert.Equal(published, await File.ReadAllTextAsync(roster));
        Assert.Contains("waiting for roster of r0", (await RunAsync(1, "--wait", "0.1s")).Output, StringComparison.Ordinal);
        Assert.Equal(1, (await RunAsync(1, "--wait", "0.1s")).ExitCode);
        Assert.Equal("hotstuff: keygen: chain is other; allowed: hotstuff, as in this operator's own enrolment", (await RunAsync(1, "--chain", "other")).FailedWith(2));

        File.Delete(state);
        Assert.Contains("another operator has enrolled", (await RunAsync(1, "--replicas", "2")).FailedWith(2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_finished_ceremony_stays_as_it_is_and_a_bad_file_gives_a_one_line_error()
    {
        Assert.Contains("genesis.json: chain hotstuff, 1 replicas, bls", (await RunAsync(0, "--replicas", "1")).Succeeded(), StringComparison.Ordinal);
        var key = await File.ReadAllTextAsync(Out(0, "replica-0.key"));
        Assert.Contains("genesis.json: chain hotstuff, 1 replicas, bls", (await RunAsync(0)).Succeeded(), StringComparison.Ordinal);
        Assert.Equal(key, await File.ReadAllTextAsync(Out(0, "replica-0.key")));

        await File.WriteAllTextAsync(Path.Combine(Exchange, "0-roster.replica-0.json"), "{");
        Assert.Contains("0-roster.replica-0.json: the file is not JSON", (await RunAsync(2, "--replicas", "4")).FailedWith(2), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--replica is missing; --distributed needs the index of this operator's replica", "--distributed", "--exchange", "x")]
    [InlineData("--exchange is missing; --distributed needs the directory of the operators' messages", "--distributed", "--replica", "0")]
    [InlineData("--replica is '4'; allowed: a whole number from 0 to 3", "--distributed", "--replica", "4", "--exchange", "x", "--out", "y")]
    [InlineData("--exchange and --out are both 'x'; use different directories, so that secrets are not shared with the other operators", "--distributed", "--replica", "0", "--exchange", "x", "--out", "x")]
    [InlineData("--signatures is 'ed25519'; --distributed supports only bls; with any scheme, hotstuff member needs no trusted party", "--distributed", "--signatures", "ed25519")]
    [InlineData("--force cannot be combined with --distributed; start over with a new --exchange and --out", "--distributed", "--force")]
    [InlineData("--without is 'r3'; allowed: indices of replicas, separated by commas", "--distributed", "--replica", "0", "--exchange", "x", "--out", "y", "--without", "r3")]
    [InlineData(
        "--protocol fast cannot be combined with --distributed: "
        + "the ceremony generates keys for bls signatures, which this protocol does not support",
        "--distributed", "--protocol", "fast")]
    [InlineData("--without is only for keygen --distributed", "--without", "1")]
    public async Task Bad_usage_gives_a_one_line_error(string line, params string[] arguments) =>
        Assert.Equal($"hotstuff: {line}", (await InProcess.RunAsync(["keygen", .. arguments])).FailedWith(2));

    private string Out(int replica, string file) => Path.Combine(_directory.File($"out-{replica}"), file);

    private Task<ProcessResult> RunAsync(int replica, params string[] options) => Tool.RunAsync(
        ["keygen", "--distributed", "--replica", $"{replica}", "--exchange", Exchange, "--out", _directory.File($"out-{replica}"), .. options]);
}
