using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Signer;

namespace HotStuff.Cluster.Tests;

/// <summary>A node whose keys are held by a signer, which these tests run in their own process.</summary>
[Trait("Run", "long")]
public sealed class SignerEpochTests
{
    private const string Settings = "view-timeout.base = 150 ms";

    [PlatformFact(Needs.UnixSockets)]
    public async Task A_node_with_a_signer_adopts_new_keys_in_their_epoch_approves_none_itself_and_is_not_ready_without_them()
    {
        await using var nodes = new TestNodes(4);
        var address = new SignerAddress.Local(Path.Combine(nodes.Directory, "signer.sock"));
        var keyFile = nodes.SaveKeys(3);
        var options = new SignerOptions(
            nodes.Genesis, keyFile, Path.Combine(nodes.Directory, "signer"), address, TokenFile: null);
        using var server = SignerServer.Start(options, _ => { });
        using var signer = await RemoteSigner.OpenAsync(new SignerAccess(address, nodes.Genesis.ChainId, Token: ""), _ => { }, default);
        for (var i = 0; i < 3; i++)
            await nodes.StartAsync(i, Settings);
        IEpochNode node = await nodes.StartAsync(3, Settings, signer: _ => signer);
        var next = nodes.Rotate(node.Configuration, 3);

        var refused = Assert.Throws<ConfigurationProblemException>(() => node.Approve(next, "next.json"));
        Assert.Equal(
            "r3 uses a signer process, which does not approve epochs for a node: "
            + "run 'hotstuff epoch approve next.json --key FILE' on the machine that has the key file",
            refused.Message);
        File.Move($"{keyFile}.next", $"{keyFile}.away");
        Assert.StartsWith("r3 cannot load its new keys", node.Propose(next)?.Text, StringComparison.Ordinal);
        File.Move($"{keyFile}.away", $"{keyFile}.next");
        await Eventually.Holds(() => nodes.Nodes[1].Propose(next) is null);
        await Eventually.Holds(() => nodes.Nodes.Values.All(one => one.Configuration.Epoch == new Epoch(1)));

        ReplicaKeyFile.Load(keyFile, next.Configuration).Dispose();
        ReplicaKeyFile.Load($"{keyFile}.epoch-0", nodes.Genesis).Dispose();

        // Without replica 0, every quorum needs the replica with the new keys.
        await nodes.Nodes[0].StopAsync();
        await using var client = await nodes.ConnectAsync();
        await client.SubmitAsync(KeyValueCommand.Increment("n"u8, 1));

        // The signer comes back from a backup, with the old keys only.
        var observer = new NodeObserver(nodes.Nodes[3], TimeProvider.System);
        server.Dispose();
        File.Move(keyFile, $"{keyFile}.away");
        File.Move($"{keyFile}.epoch-0", keyFile);
        using var restored = SignerServer.Start(options, _ => { });
        await Eventually.Holds(async () =>
            (await observer.LookAsync()).Reason?.Contains("lacks the keys of the current epoch",
                StringComparison.Ordinal) == true);
        File.Move($"{keyFile}.away", keyFile, overwrite: true);
        await Eventually.Holds(() => signer.Link.Problem is null);
        await client.SubmitAsync(KeyValueCommand.Increment("n"u8, 1));
        await nodes.Nodes[3].StopAsync();
    }
}
