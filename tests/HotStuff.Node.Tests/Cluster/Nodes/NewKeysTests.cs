using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Signer;

namespace HotStuff.Cluster.Tests;

/// <summary>Key files that are late, or come from a backup.</summary>
[Trait("Run", "long")]
public sealed class NewKeysTests
{
    private const string Settings = "view-timeout.base = 150 ms";

    [Theory]
    [InlineData(TlsMode.Required)]
    [InlineData(TlsMode.Off)]
    [Trait("Run", "long")]
    public async Task A_replica_with_an_empty_store_comes_back_after_all_others_got_new_keys(TlsMode tls)
    {
        await using var nodes = new TestNodes(4) { Tls = tls };
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, Settings);
        var present = nodes.Nodes[0].Configuration;
        var renewed = present.Committee.Validators.Take(3).Select(replica => ReplicaKeys.Create(present, replica)).ToList();
        var next = nodes.Approve(NextEpoch.Draft(
            present, [.. renewed.Zip(present.Validators, (keys, old) => keys.Describe(old.Address)), present.Validators[3]]));
        foreach (var keys in renewed)
        {
            ReplicaKeyFile.Save(RenewedKeyFile.NameOf(nodes.SaveKeys(keys.Replica.Index)), keys);
            next = next.Approve(keys.CreateSigner());
        }

        var file = Path.Combine(nodes.Directory, "present.json");
        next.Save(file);
        Assert.Null(nodes.Nodes[1].Propose(next));
        await Eventually.Holds(() => nodes.Nodes.Values.All(node => node.Configuration.Epoch == new Epoch(1)));

        foreach (var named in (string[])[file, ""])
        {
            await nodes.Nodes[3].StopAsync();
            var back = await nodes.StartAsync(3, $"{Settings}, next-epoch-file = {HoconPath.Quote(named)}");
            await Eventually.Holds(() => back.Configuration.Epoch == new Epoch(1));
        }
    }

    [Theory]
    [Trait("Run", "long")]
    [InlineData(TlsMode.Off, false)]
    [InlineData(TlsMode.Required, true)]
    public Task A_replica_that_missed_its_new_keys_also_comes_back_without_TLS_or_with_a_signer(TlsMode tls, bool hasSigner) =>
        A_replica_that_missed_its_new_keys_and_a_further_epoch_comes_back_by_itself(tls, hasSigner);

    [Theory]
    [InlineData(TlsMode.Required, false)]
    [Trait("Run", "long")]
    public async Task A_replica_that_missed_its_new_keys_and_a_further_epoch_comes_back_by_itself(TlsMode tls, bool hasSigner)
    {
        await using var nodes = new TestNodes(4) { Tls = tls };
        for (var i = 0; i < 3; i++)
            await nodes.StartAsync(i, Settings);
        await (await nodes.StartAsync(3, Settings, durable: true)).StopAsync();
        var keyFile = nodes.SaveKeys(3);
        await BeginAsync(nodes.Rotate(nodes.Nodes[0].Configuration, 3));
        var present = nodes.Nodes[0].Configuration;
        await BeginAsync(Enumerable.Range(0, 3).Aggregate(
            NextEpoch.Draft(present, limits: present.Limits with { MaxSessions = 77 }),
            (next, i) => next.Approve(ReplicaKeyFile.Load(nodes.SaveKeys(i), present))));

        var address = new SignerAddress.Local(Path.Combine(nodes.Directory, "signer.sock"));
        var options = new SignerOptions(nodes.Genesis, keyFile, Path.Combine(nodes.Directory, "signer"), address, TokenFile: null);
        using var server = hasSigner ? SignerServer.Start(options, _ => { }) : null;
        using var remote = hasSigner
            ? await RemoteSigner.OpenAsync(new SignerAccess(address, nodes.Genesis.ChainId, Token: ""), _ => { }, default)
            : null;
        var back = await nodes.StartAsync(3, Settings, signer: own => remote ?? own, durable: true);

        await Eventually.Holds(() => back.Configuration.Epoch == new Epoch(2));
        ReplicaKeyFile.Load(keyFile, back.Configuration).Dispose();
        ReplicaKeyFile.Load($"{keyFile}.epoch-0", nodes.Genesis).Dispose();
        // Without replica 0, every quorum needs the replica with the new keys.
        await nodes.Nodes[0].StopAsync();
        await using var client = await nodes.ConnectAsync();
        await client.SubmitAsync(StateMachine.KeyValueCommand.Increment("n"u8, 1));
        await back.StopAsync();

        async Task BeginAsync(NextEpoch next)
        {
            Assert.Null(nodes.Nodes[1].Propose(next));
            await Eventually.Holds(() => Enumerable.Range(0, 3).All(i => nodes.Nodes[i].Configuration.Epoch == next.Configuration.Epoch));
        }
    }

    [Fact]
    public async Task Force_is_advised_only_if_a_quorum_would_remain()
    {
        await using var nodes = new TestNodes(4);
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, Settings);
        var present = nodes.Nodes[0].Configuration;
        var next = nodes.Rotate(present, 3);
        File.Delete(RenewedKeyFile.NameOf(nodes.SaveKeys(3)));
        Assert.EndsWith("only with hotstuff epoch submit --force", await AskAsync(), StringComparison.Ordinal);

        await nodes.Nodes[2].StopAsync();

        Assert.EndsWith("and so would the chain: 2 replicas would run, and 3 are needed", await AskAsync(), StringComparison.Ordinal);

        Task<string?> AskAsync() =>
            NewKeysCheck.AskAsync(new EpochReplicas(nodes.ClientOptions, TimeSpan.FromSeconds(30)), present, next, default);
    }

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

        Task<string?> AskAsync() =>
            NewKeysCheck.AskAsync(new EpochReplicas(nodes.ClientOptions, TimeSpan.FromSeconds(30)), node.Configuration, next, default);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_replica_with_a_store_from_before_its_new_keys_starts_with_those_or_says_that_they_are_missing()
    {
        await using var nodes = new TestNodes(4) { Tls = TlsMode.Required };
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, Settings);
        var keyFile = nodes.SaveKeys(3);
        var next = nodes.Rotate(nodes.Nodes[0].Configuration, 3);
        var file = Path.Combine(nodes.Directory, "present.json");
        next.Save(file);
        var withFile = $"{Settings}, next-epoch-file = {HoconPath.Quote(file)}";
        Assert.Null(nodes.Nodes[1].Propose(next));
        await StopInNewEpochAsync();

        // The retired key file fits the store, but the peers reject its keys.
        await nodes.StartAsync(3, Settings, signer: _ => ReplicaKeyFile.Load(keyFile, next.Configuration));
        await StopInNewEpochAsync();

        File.Move(keyFile, $"{keyFile}.away");
        File.Move($"{keyFile}.epoch-0", keyFile);
        var refused = await Assert.ThrowsAsync<ConfigurationProblemException>(() => nodes.StartAsync(3, withFile));
        Assert.Matches("the keys are not those of r3 in epoch 1.*copy the new .next file there", refused.Message);

        File.Move($"{keyFile}.away", $"{keyFile}.next");
        await nodes.StartAsync(3, withFile);
        await StopInNewEpochAsync();
        ReplicaKeyFile.Load(keyFile, next.Configuration).Dispose();

        async Task StopInNewEpochAsync()
        {
            await Eventually.Holds(() => nodes.Nodes.Values.All(node => node.Configuration.Epoch == new Epoch(1)));
            await Eventually.Holds(async () => (await nodes.Nodes[3].PeersAsync(default)).Links.All(link => link.Proven));
            await nodes.Nodes[3].StopAsync();
        }
    }
}
