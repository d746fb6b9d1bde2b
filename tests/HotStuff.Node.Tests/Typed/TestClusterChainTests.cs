using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class TestClusterChainTests
{
    [Fact]
    public async Task A_test_cluster_runs_the_chain_that_it_is_given() => Assert.Equal(
        "chained", (await TermsAsync(new() { Chain = ChainOptions.Default with { Protocol = "chained" } })).Item1);

    [Fact]
    public async Task By_default_a_test_cluster_runs_the_chain_of_keygen_with_more_snapshots() => Assert.Equal(
        ("hotstuff2", KeyGenerator.Create("test", 1).Genesis.Limits with { SnapshotBlocks = 100 }), await TermsAsync(new()));

    [Theory]
    [InlineData(null, 2)]
    [InlineData(1, 1)]
    public async Task A_test_cluster_runs_the_latest_rules_unless_it_is_given_a_version(int? given, int active)
    {
        var chain = given is { } version ? new ChainOptions { StateMachineVersion = version } : null;
        await using var cluster = await TestCluster.CreateAsync<Versioned>(new() { Replicas = 1, Chain = chain });

        Assert.Equal(active, await new TypedClient(cluster.Client).SendAsync(new Stamp()));
    }

    private static async Task<(string, ProtocolLimits)> TermsAsync(TestClusterOptions options)
    {
        await using var cluster = await TestCluster.CreateAsync<KeyValueStore>(options with { Replicas = 1 });
        var genesis = Genesis.Load(cluster.GenesisFile);
        return (genesis.Protocol, genesis.Limits);
    }

    private sealed record Stamp : ICommand<int>;

    private sealed class Versioned : TypedStateMachine
    {
        public override int LatestVersion => 2;

        public int Apply(Stamp stamp) => Version;
    }
}
