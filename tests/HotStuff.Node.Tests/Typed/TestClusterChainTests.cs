using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Typed.Tests;

public sealed class TestClusterChainTests
{
    [Fact]
    public async Task A_test_cluster_runs_the_chain_that_it_is_given() => Assert.Equal(
        ("hotstuff2", ChainOptions.Default.Limits), await TermsAsync(new() { Chain = ChainOptions.Default }));

    [Fact]
    public async Task Without_a_chain_a_test_cluster_keeps_its_released_formats() => Assert.Equal(
        ("chained", new ProtocolLimits { SignedCommands = true, SnapshotBlocks = 100, TypedFormat = 5 }), await TermsAsync(new()));

    private static async Task<(string, ProtocolLimits)> TermsAsync(TestClusterOptions options)
    {
        await using var cluster = await TestCluster.CreateAsync<KeyValueStore>(options with { Replicas = 1 });
        var genesis = Genesis.Load(cluster.GenesisFile);
        return (genesis.Protocol, genesis.Limits);
    }
}
