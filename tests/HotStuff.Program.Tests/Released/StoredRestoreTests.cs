using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Host.Tests.Running;

namespace HotStuff.Released.Tests;

/// <summary>Finishes a restore that 0.7.0 began.</summary>
/// <remarks>
/// Four members have restored <c>before.backup</c>, and so given up epoch 1, which had lowered the batch size. Replicas 0 and 1 have
/// approved the salvage <c>epoch-1.json</c>.
/// </remarks>
[Collection(StoredFiles.FixedPorts)]
public sealed class StoredRestoreTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly string _chain;

    public StoredRestoreTests() => _chain = _files.Extract("format-8/awaits-salvage");

    [Fact]
    public void The_epoch_that_the_restore_gave_up_is_remembered_as_lost()
    {
        var memory = new EpochMemory(Genesis.Load($"{_chain}/genesis.json"), _chain);

        Assert.Equal(Epoch.Genesis, memory.Recall().Latest.Epoch);
        Assert.Equal(3000, memory.RecallWithLost().Latest.Limits.MaxBlockCommands);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Run", "long")]
    public async Task Restored_directories_accept_the_pending_salvage_or_a_new_one_and_continue_with_their_entries(bool draftsAgain)
    {
        var members = Enumerable.Range(0, 4).Select(i => (Key: $"{_chain}/replica-{i}.key", Data: $"{_chain}/data/replica-{i}")).ToList();
        if (draftsAgain)
        {
            await LostChain.SalvageAsync(_chain, members, $"{_chain}/before.backup");
        }
        else
        {
            var salvage = $"{_chain}/epoch-1.json";
            await RunAsync("epoch", "approve", salvage, "--key", members[2].Key, "--restored", LostChain.IdOf(members[2].Data), "--yes");
            foreach (var (_, data) in members)
                await RunAsync("restore", "--salvage", salvage, "--data", data);
        }

        try
        {
            await RunAsync("up");

            var entries = await RunAsync("kv", "scan", "--hex");
            Assert.Equal(await File.ReadAllTextAsync($"{_chain}/entries.expected"), entries, ignoreLineEndingDifferences: true);
            Assert.Equal("27", (await RunAsync("kv", "incr", "visits", "7")).Trim());
        }
        finally
        {
            await Tool.RunAsync("down", "--dir", _chain);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _files.Dispose();

    private async Task<string> RunAsync(params string[] arguments) =>
        (await Tool.RunAsync(Eventually.Deadline, [.. arguments, "--dir", _chain])).Succeeded();
}
