using HotStuff.Crypto;

namespace HotStuff.Host.Tests;

/// <summary>A chain for other machines has authorities, unless its founder asks for an open one.</summary>
public sealed class OpenChainTests : IDisposable
{
    private const string Authority = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("--hosts 127.0.0.1,a.example", "a.example needs authorities")]
    [InlineData("--hosts 0.0.0.0,0.0.0.0", "0.0.0.0 needs authorities")]
    [InlineData("--hosts 127.0.0.1,a.example --distributed --replica 0 --exchange EXCHANGE", "a.example needs authorities")]
    [InlineData($"--open --authorities {Authority}", "cannot be combined with --authorities")]
    [InlineData($"--open --owner alpha={Authority}", "cannot be combined with --authorities or --owner")]
    public async Task Keygen_writes_nothing_until_it_knows_who_may_use_the_chain(string options, string problem)
    {
        Assert.Contains(problem, (await KeygenAsync(options)).FailedWith(2), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(_directory.Path, "*", SearchOption.AllDirectories));
    }

    [Theory]
    [InlineData("--hosts localhost,127.0.0.2", false)]
    [InlineData("--hosts a.example,b.example --open", false)]
    [InlineData($"--hosts a.example,b.example --authorities {Authority}", true)]
    [InlineData($"--hosts a.example,b.example --owner alpha={Authority}", true)]
    public async Task Keygen_founds_a_chain_that_is_local_or_open_or_has_authorities(string options, bool hasAuthorities)
    {
        (await KeygenAsync(options)).Succeeded();

        Assert.Equal(hasAuthorities, Genesis.Load(_directory.File("genesis.json")).Limits.Authorities is not null);
    }

    [Fact]
    public void The_library_has_the_same_rule()
    {
        var owned = new ChainOptions { Owners = [new(Authority, "alpha")] };

        var unasked = Assert.Throws<ConfigurationProblemException>(() => Create(ChainOptions.Default));
        var both = Assert.Throws<ConfigurationProblemException>(() => Create(owned with { IsOpen = true }));

        Assert.Contains("a.example needs authorities", unasked.Message, StringComparison.Ordinal);
        Assert.StartsWith("IsOpen creates a chain without authorities", both.Message, StringComparison.Ordinal);
        Assert.Null(Create(new() { IsOpen = true }).Limits.Authorities);
        Assert.NotNull(Create(owned).Limits.Authorities);

        static Genesis Create(ChainOptions options) =>
            KeyGenerator.Create("test", 1, options, _ => new ReplicaAddress("a.example", PortPlan.Default.Of(0))).Genesis;
    }

    private Task<ProcessResult> KeygenAsync(string options) => Tool.RunAsync(
    [
        "keygen", "--replicas", "2", "--out", _directory.Path,
        .. options.Split(' ').Select(word => word == "EXCHANGE" ? _directory.File("exchange") : word),
    ]);
}
