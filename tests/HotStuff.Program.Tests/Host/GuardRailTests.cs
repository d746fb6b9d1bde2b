using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Host.Tests;

/// <summary>Slips on the command line that must not cost a key, or give away more than was meant.</summary>
public sealed class GuardRailTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly string _authority;

    public GuardRailTests()
    {
        using var key = ClientKey.Create(KeyFile);
        _authority = key.ToString();
        var limits = ChainOptions.Default.Limits with { Authorities = new ClientAuthorities([_authority]) };
        KeyGenerator.Create("test", 1, new() { Limits = limits }, PortPlan.From(FreePorts.BasePort()).Local).Genesis.Save(_directory.File("genesis.json"));
    }

    private string KeyFile => _directory.File("admin.key");

    private string[] Grant => ["grant", _authority, "--authority", KeyFile, "--name", "alice", "--until", "2099-12-31", "--dir", _directory.Path];

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("kv put a 1 --receipt")]
    [InlineData("kv get a --proof")]
    [InlineData("status --json")]
    [InlineData("epoch status --out")]
    [InlineData("grant")]
    public async Task An_output_option_does_not_overwrite_a_key(string line)
    {
        var before = await File.ReadAllTextAsync(KeyFile);

        var result = await InProcess.RunAsync(
            line == "grant" ? [.. Grant, "--out", KeyFile] : [.. line.Split(' '), KeyFile, "--dir", _directory.Path]);

        Assert.Contains("never overwritten", result.FailedWith(2), StringComparison.Ordinal);
        Assert.Equal(before, await File.ReadAllTextAsync(KeyFile));
    }

    [Fact]
    public void A_log_is_not_appended_to_a_key() => Assert.Throws<IOException>(() => new LogFile(KeyFile, new Cluster.LogFileSettings()));

    [Theory]
    [InlineData("", ClientRights.Read | ClientRights.Write)]
    [InlineData("--scope notes/", ClientRights.Read | ClientRights.Write)]
    [InlineData("--rights administer", ClientRights.Administer)]
    public async Task A_grant_administers_only_if_it_says_so_and_names_its_last_day(string options, ClientRights rights)
    {
        var file = _directory.File("alice.grant");

        var result = await Tool.RunAsync([.. Grant, "--out", file, .. options.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);

        Assert.Contains("until the end of 2099-12-31 UTC", result.Succeeded(), StringComparison.Ordinal);
        Assert.Empty(result.ErrorLines);
        Assert.Equal(rights, GrantFile.Load(file).Rights);
    }
}
