using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>Key files that are late, or come from a backup.</summary>
public sealed class NewKeysTests
{
    private const string Settings = "view-timeout.base = 150 ms";

    [Fact]
    public async Task A_missing_or_unusable_file_of_new_keys_is_found_before_the_epoch_begins()
    {
        await using var nodes = new TestNodes(4);
        var node = await nodes.StartAsync(3, Settings);
        var renewed = RenewedKeyFile.NameOf(nodes.SaveKeys(3));
        var next = nodes.Rotate(node.Configuration, 3);
        Assert.Null(await AskAsync());
        Assert.True(File.Exists(renewed));

        await File.WriteAllTextAsync(renewed, "half a cop");
        Assert.StartsWith("r3 cannot load its new keys", await AskAsync(), StringComparison.Ordinal);
        File.Delete(renewed);
        Assert.StartsWith("r3 cannot load its new keys", await AskAsync(), StringComparison.Ordinal);

        Task<string?> AskAsync() => NewKeysCheck.AskAsync(nodes.ClientOptions, node.Configuration, next, TimeSpan.FromSeconds(30), default);
    }
}
