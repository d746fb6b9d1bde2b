using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Host.Tests.Members;

namespace HotStuff.Host.Tests;

/// <summary>The owners' names and the first version of the rules, in every way of creating a chain.</summary>
public sealed class NewChainTermsTests : IDisposable
{
    private const string Key = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_chain_id_covers_the_names_and_the_version_which_later_epochs_keep()
    {
        var (genesis, _) = KeyGenerator.Create("test", 1, new ChainOptions { Owners = [new(Key, "alpha")], StateMachineVersion = 3 });
        var file = _directory.File("genesis.json");
        genesis.Save(file);

        Assert.Equal("alpha at 3", Describe(NextEpoch.Draft(EpochConfiguration.Of(Genesis.Load(file))).Configuration.Terms));
        Assert.Equal(genesis.ChainId, Genesis.Load(file).ChainId);
        Owners.Edit(file, json => json["stateMachineVersion"] = 2);
        Assert.NotEqual(genesis.ChainId, Genesis.Load(file).ChainId);
        genesis.Save(file);
        Owners.Edit(file, json => json["owners"]![0]!["name"] = "beta");
        Assert.NotEqual(genesis.ChainId, Genesis.Load(file).ChainId);
    }

    [Theory]
    [InlineData("alpha", 1)]
    [InlineData(Key, 0)]
    public void The_library_rejects_an_invalid_key_or_version(string id, int version) => Assert.Throws<ConfigurationProblemException>(
        () => KeyGenerator.Create("test", 1, new ChainOptions { Owners = [new(id, "alpha")], StateMachineVersion = version }));

    [Theory]
    [InlineData("genesis.json", "beta r1 at 2", "keygen")]
    [PlatformData(Needs.Ecdsa, "operator/genesis.json", "alpha r0 beta r1 at 2", "provision", "--hosts=a,b", "--program=/opt/a/A", "--machine=a", "--owner-name=alpha")]
    public async Task A_command_binds_names_and_the_version(string genesis, string expected, params string[] command)
    {
        (await RunAsync([.. command, "--owner", $"beta={Key},1", "--state-machine-version=2"])).Succeeded();

        Assert.Equal(expected, Describe(Genesis.Load(_directory.File($"out/{genesis}")).Terms));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_ceremony_binds_them_and_a_later_round_cannot_change_the_version()
    {
        string[] ceremony = ["keygen", "--distributed", "--exchange", _directory.File("exchange")];
        string[] terms = ["--replicas=2", "--owner", $"beta={Key},1", "--state-machine-version=2"];
        (await RunAsync([.. ceremony, "--replica=0", .. terms])).Succeeded();

        var changed = await RunAsync([.. ceremony, "--replica=0", "--state-machine-version=3"]);
        for (var round = 0; round < 6; round++)
        {
            (await InProcess.RunAsync([.. ceremony, "--replica=1", .. terms, "--out", _directory.File("other")])).Succeeded();
            (await RunAsync([.. ceremony, "--replica=0"])).Succeeded();
        }

        Assert.Contains("stateMachineVersion is 3", changed.FailedWith(2), StringComparison.Ordinal);
        Assert.Equal("beta r1 at 2", Describe(Genesis.Load(_directory.File("out/genesis.json")).Terms));
    }

    [Theory]
    [InlineData("ed25519")]
    [InlineData("bls")]
    [Trait("Run", "long")]
    public async Task Founders_see_the_version_that_they_agree_to(string signatures)
    {
        using var owners = new Owners();
        await owners.CreateAsync("alpha", null, "--authority", "--signatures", signatures);
        (await owners.AssembleAsync(["alpha"], "--machine=shop", "--state-machine-version=2")).Succeeded();

        var check = await owners.CheckAsync("alpha", null, signatures == "bls" ? ["--exchange", _directory.File("exchange")] : []);

        Assert.Contains("state machine version: 2", check.Succeeded(), StringComparison.Ordinal);
        Assert.Equal("alpha r0 at 2", Describe(Genesis.Load(owners.Genesis).Terms));
    }

    [Theory]
    [InlineData("built-in state machine", "keygen", "--state-machine-version=2", "--machine=kv")]
    [InlineData("a name is Alpha", "keygen", "--owner", $"Alpha={Key}")]
    [InlineData("is listed twice", "keygen", "--owner", $"alpha={Key}", "--owner", $"beta={Key}")]
    [InlineData("does not exist", "keygen", "--owner", $"alpha={Key},4")]
    [InlineData("no owners to name", "provision", "--hosts=a", "--open", "--owner-name=alpha")]
    [InlineData("needs --program", "provision", "--hosts=a", "--state-machine-version=2")]
    [InlineData("--state-machine-version is missing", "keygen", "--machine=shop")]
    [InlineData("no program '/opt/a/A' on this machine, so pass", "provision", "--hosts=a", "--program=/opt/a/A")]
    [InlineData("no program '/opt/a/A' on this machine, so pass", "provision", "--hosts=a", "--program=/opt/a/A", "--machine=a")]
    [InlineData("no program 'A.dll' on this machine, so pass", "keygen", "--program=A.dll", "--state-machine-version=1")]
    public async Task A_command_rejects_terms_that_cannot_work(string problem, params string[] command) =>
        Assert.Contains(problem, (await RunAsync(command)).FailedWith(2), StringComparison.Ordinal);

    private static string Describe(EpochTerms terms) => string.Concat(
        from owner in new EpochOwners(terms.Limits.Authorities, terms.Limits.Owners).Current
        select $"{owner.Name} {string.Concat(terms.Limits.Owners.Of(owner.Id)!.Replicas.Select(replica => $"{replica} "))}")
        + $"at {terms.StateMachineVersion}";

    private Task<ProcessResult> RunAsync(string[] command) => InProcess.RunAsync([.. command, "--out", _directory.File("out")]);
}
