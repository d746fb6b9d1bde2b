using HotStuff.Crypto;

namespace HotStuff.Host.Tests;

public sealed class WideChainTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task One_option_of_keygen_makes_large_blocks_and_bounds_their_results_and_other_options_override_it()
    {
        (await Tool.RunAsync("keygen", "--wide", "--batch", "9000", "--out", _directory.Path)).Succeeded();

        var limits = Genesis.Load(_directory.File("genesis.json")).Limits;
        Assert.Equal((9_000, 16 << 20, 1 << 30), (limits.MaxBlockCommands, limits.MaxBlockBytes, limits.SnapshotBytes));
        Assert.True(limits.BatchDigests);
        Assert.Equal(64 << 20, new StateMachine.ClientTable(limits).MaxKeptBytes);
    }
}
