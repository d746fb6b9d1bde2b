using System.Runtime.Versioning;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests;

public sealed class KeygenTests
{
    [Fact]
    public async Task Keys_are_made_that_belong_to_the_genesis_file()
    {
        using var directory = new TemporaryDirectory();

        (await Tool.RunAsync("keygen", "--replicas", "7", "--chain", "payments", "--out", directory.Path)).Succeeded();

        var genesis = Genesis.Load(directory.File("genesis.json"));
        Assert.Equal("payments", genesis.Chain);
        Assert.Equal(7, genesis.Committee.Size);
        foreach (var id in genesis.Committee.Validators)
        {
            using var signer = ReplicaKeyFile.Load(directory.File($"replica-{id.Index}.key"), genesis);
            Assert.Equal(id, signer.Replica);
        }
    }

    [Theory]
    [InlineData(true, "32")]
    [InlineData(false, "16")]
    [InlineData(false, "32", "--signatures", "ed25519")]
    [InlineData(false, "32", "--protocol", "fast")]
    public async Task A_large_cluster_gets_advice_on_signatures_unless_its_scheme_is_decided(bool isAdvised, params string[] options)
    {
        using var directory = new TemporaryDirectory();

        var result = await Tool.RunAsync(["keygen", "--out", directory.Path, "--replicas", .. options]);

        result.Succeeded();
        Assert.Equal(isAdvised, result.Output.Contains("--signatures bls-multi", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true, "genesis.json", "keygen")]
    [InlineData(true, "genesis.json", "keygen", "--wide")]
    [InlineData(false, "genesis.json", "keygen", "--checkpoints", "whole")]
    [PlatformData(Needs.Ecdsa, true, "operator/genesis.json", "provision", "--hosts", "a")]
    [PlatformData(Needs.Ecdsa, false, "operator/genesis.json", "provision", "--hosts", "a", "--checkpoints", "whole")]
    public async Task A_new_chain_has_incremental_snapshots_by_default(bool isPaged, string genesis, params string[] command)
    {
        using var directory = new TemporaryDirectory();

        (await InProcess.RunAsync([.. command, "--out", directory.File("out")])).Succeeded();

        Assert.Equal(isPaged, Genesis.Load(directory.File($"out/{genesis}")).Limits.PagedCheckpoints);
    }

    [PlatformFact(Needs.Unix)]
    [UnsupportedOSPlatform("windows")]
    public async Task Only_the_owner_may_read_a_key_file()
    {
        using var directory = new TemporaryDirectory();

        (await Tool.RunAsync("keygen", "--out", directory.Path)).Succeeded();

        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(directory.File("replica-0.key")));
    }

    [Fact]
    public async Task Existing_keys_are_not_overwritten_unless_forced()
    {
        using var directory = new TemporaryDirectory();
        (await Tool.RunAsync("keygen", "--out", directory.Path)).Succeeded();
        var first = await File.ReadAllTextAsync(directory.File("replica-0.key"));

        var again = await Tool.RunAsync("keygen", "--out", directory.Path);

        Assert.Contains("--force", again.FailedWith(2), StringComparison.Ordinal);
        Assert.Equal(first, await File.ReadAllTextAsync(directory.File("replica-0.key")));

        (await Tool.RunAsync("keygen", "--out", directory.Path, "--force")).Succeeded();
        Assert.NotEqual(first, await File.ReadAllTextAsync(directory.File("replica-0.key")));
    }

    [Fact]
    public async Task Replicas_on_hosts_of_their_own_have_the_same_ports_and_those_on_one_host_different_ones()
    {
        using var directory = new TemporaryDirectory();

        (await Tool.RunAsync("keygen", "--hosts", "a.example,b.example,b.example,c.example", "--open", "--out", directory.Path)).Succeeded();

        var genesis = Genesis.Load(directory.File("genesis.json"));
        Assert.Equal(
            [("a.example", 6053), ("b.example", 6053), ("b.example", 6054), ("c.example", 6053)],
            genesis.Validators.Select(validator => (validator.Address.Host, validator.Address.Ports.Client)));
    }

    [Fact]
    public async Task The_number_of_hosts_must_match_the_number_of_replicas()
    {
        using var directory = new TemporaryDirectory();

        var result = await InProcess.RunAsync("keygen", "--hosts", "a,b", "--out", directory.Path);

        Assert.Equal("hotstuff: --hosts names 2 hosts; allowed: one for each of the 4 replicas", result.FailedWith(2));
        Assert.Empty(Directory.GetFiles(directory.Path));
    }

    [Theory]
    [InlineData("http://localhost", "http://localhost', which is a URL")]
    [InlineData("10.0.0.300", "10.0.0.300', which is not a valid IPv4 address")]
    [InlineData("a:5053", "a:5053', which has a port")]
    public async Task An_invalid_host_is_reported(string host, string problem)
    {
        using var directory = new TemporaryDirectory();

        var result = await InProcess.RunAsync("keygen", "--replicas", "1", "--hosts", host, "--out", directory.Path);

        Assert.Equal($"hotstuff: --hosts has '{problem}; allowed: a host name or an IP address for each replica", result.FailedWith(2));
    }

    [Fact]
    public async Task Limits_that_contradict_each_other_are_refused()
    {
        using var directory = new TemporaryDirectory();

        var result = await InProcess.RunAsync("keygen", "--block-bytes", "2048", "--command-bytes", "4096", "--out", directory.Path);

        Assert.Contains("maxCommandBytes", result.FailedWith(2), StringComparison.Ordinal);
    }
}
