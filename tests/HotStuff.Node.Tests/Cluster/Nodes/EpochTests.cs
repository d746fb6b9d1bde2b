using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>Real nodes whose membership changes.</summary>
public sealed class EpochTests
{
    private const string Settings = "view-timeout.base = 150 ms";

    [PlatformFact(Needs.Ecdsa)]
    [Trait("Run", "long")]
    public Task A_replica_is_replaced_by_one_that_follows_the_chain_first() => ReplaceAsync(durable: false);

    [Fact]
    [Trait("Run", "long")]
    public Task A_replica_is_replaced_while_all_keep_the_chain_on_disk() => ReplaceAsync(durable: true);

    private static async Task ReplaceAsync(bool durable)
    {
        await using var nodes = new TestNodes(4) { Tls = TlsMode.Required };
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, Settings, durable: durable);
        await using (var client = await nodes.ConnectAsync())
        {
            for (var i = 0; i < 10; i++)
                await client.SubmitAsync(StateMachine.KeyValueCommand.Increment("n"u8, 1));
        }

        var present = nodes.Nodes[0].Configuration;
        var next = nodes.Draft(present, 0, 1, 2, 4);
        var file = Path.Combine(nodes.Directory, "next.json");
        next.Save(file);
        var draft = Crypto.NextEpoch.Draft(present, next.Configuration.Validators, commitments: next.Configuration.Commitments).Merge(next);
        foreach (var node in nodes.Nodes.Values)
            Assert.Contains("approvals", node.Propose(nodes.Unapproved(next))?.Text, StringComparison.Ordinal);
        await nodes.StartAsync(4, $"{Settings}, next-epoch-file = {HoconPath.Quote(file)}", durable: durable);
        await Eventually.Holds(async () => (await nodes.Nodes[4].ReportAsync(false, default)).Status.CommandsExecuted == 10);

        await Eventually.Holds(() => nodes.Nodes[1].Propose(draft) is null);
        await Eventually.Holds(() => nodes.Nodes.Values.All(node => node.Configuration.Epoch == new Epoch(1)));

        IEpochNode left = nodes.Nodes[3];
        Assert.Equal([left.Self], left.Neighbours.Left);
        Assert.True(left.Neighbours.End > Height.Genesis);
        var later = Crypto.NextEpoch.Draft(left.Configuration, protocol: "chained");
        Assert.Contains("its approval does not count", NotApproved(left, later), StringComparison.Ordinal);
        await nodes.Nodes[3].StopAsync();
    }

    [Fact]
    public async Task A_draft_with_fewer_approvals_cannot_replace_a_pending_change_that_a_quorum_has_approved()
    {
        await using var nodes = new TestNodes(4);
        await nodes.StartAsync(0, Settings);
        var node = nodes.Nodes[0];
        var admission = nodes.Draft(node.Configuration, 0, 1, 2, 3, 4);
        var rival = nodes.Unapproved(nodes.Draft(node.Configuration, 0, 1, 2, 3, 5));
        const string Refusal = "another change is pending";
        Assert.DoesNotContain(Refusal, node.Propose(rival)?.Text, StringComparison.Ordinal);

        Assert.Contains("r4 must follow the chain first", node.Propose(admission)?.Text, StringComparison.Ordinal);

        Assert.Contains(Refusal, node.Propose(rival)?.Text, StringComparison.Ordinal);
        Assert.DoesNotContain(Refusal, node.Propose(nodes.Unapproved(admission))?.Text, StringComparison.Ordinal);
        await Eventually.Holds(() => ((IEpochNode)node).Neighbours.Next is { } pending && admission.Describes(pending));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task The_next_epoch_does_not_wait_long_for_a_replica_that_died_before_it_began()
    {
        await using var nodes = new TestNodes(4) { Tls = TlsMode.Required };
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, "view-timeout.base = 24 s, view-timeout.max = 24 s");
        // A replica discards a proposal that precedes its leader's handshake, and only a timeout would make up for that.
        foreach (var node in nodes.Nodes.Values)
            await Eventually.Holds(async () => (await node.PeersAsync(default)).Connected.Count == 3);
        await using var client = await HotStuffClient.ConnectAsync(nodes.ClientOptions with { OverallTimeout = TimeSpan.FromSeconds(15) });
        await client.SubmitAsync(StateMachine.KeyValueCommand.Increment("n"u8, 1));
        await nodes.Nodes[3].StopAsync();
        var next = nodes.Draft(nodes.Nodes[0].Configuration, nodes.Genesis.Limits with { MaxBlockCommands = 100 });
        await Eventually.Holds(() => nodes.Nodes[1].Propose(next) is null);
        await Eventually.Holds(() => nodes.Nodes.Where(node => node.Key < 3).All(node => node.Value.Configuration.Epoch == new Epoch(1)));

        // Enough views for the replica to lead some of them.
        for (var i = 0; i < 20; i++)
            await client.SubmitAsync(StateMachine.KeyValueCommand.Increment("n"u8, 1));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_running_node_neither_approves_nor_proposes_a_salvage()
    {
        await using var nodes = new TestNodes(4) { Tls = TlsMode.Required };
        await nodes.StartAsync(1, Settings);

        var left = Block.GenesisCertificate(nodes.Genesis.ChainId);
        var salvage = nodes.Approve(Crypto.NextEpoch.Draft(nodes.Nodes[1].Configuration, salvage: Salvage.Of(left, new([1]))));

        Assert.Equal(EpochRules.SalvageIsOffline, nodes.Nodes[1].Propose(salvage)?.Text);
        Assert.EndsWith(EpochRules.SalvageIsOffline, NotApproved(nodes.Nodes[1], salvage), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task All_replicas_get_new_shares_of_a_group_key_and_one_that_has_them_and_lost_its_disk_comes_back()
    {
        await using var nodes = new TestNodes(4, signatures: "bls") { Tls = TlsMode.Required };
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, Settings);
        await using var client = await nodes.ConnectAsync();
        await client.SubmitAsync(StateMachine.KeyValueCommand.Increment("n"u8, 1));
        var next = nodes.Draft(nodes.Nodes[0].Configuration, 0, 1, 2, 3);
        var file = Path.Combine(nodes.Directory, "next.json");
        next.Save(file);

        await Eventually.Holds(() => nodes.Nodes[1].Propose(next) is null);
        await Eventually.Holds(() => nodes.Nodes.Values.All(node => node.Configuration.Epoch == new Epoch(1)));
        await client.SubmitAsync(StateMachine.KeyValueCommand.Increment("n"u8, 1));
        await nodes.Nodes[3].StopAsync();
        await nodes.StartAsync(3, $"{Settings}, next-epoch-file = {HoconPath.Quote(file)}");

        await Eventually.Holds(async () => (await nodes.Nodes[3].ReportAsync(false, default)).Status.CommandsExecuted == 2);
        Assert.NotEqual(nodes.Genesis.Commitments[0], nodes.Nodes[3].Configuration.Commitments[0]);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_replica_that_starts_again_with_its_old_keys_finds_the_new_ones_and_answers_clients_with_them()
    {
        await using var nodes = new TestNodes(4) { Tls = TlsMode.Required };
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, Settings, durable: true);
        var next = nodes.Rotate(nodes.Nodes[0].Configuration, 3);
        await Eventually.Holds(() => nodes.Nodes[1].Propose(next) is null);
        await Eventually.Holds(() => nodes.Nodes.Values.All(node => node.Configuration.Epoch == new Epoch(1)));

        await nodes.Nodes[3].StopAsync();
        await nodes.StartAsync(3, Settings, durable: true);

        await Eventually.Holds(async () => (await nodes.StatusAsync())[3] is not null);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_replica_that_was_paused_during_its_key_rotation_catches_up()
    {
        await using var nodes = new TestNodes(4) { Tls = TlsMode.Required };
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, Settings);
        var keyFile = nodes.SaveKeys(3);
        var next = nodes.Rotate(nodes.Nodes[0].Configuration, 3);
        nodes.Nodes[3].Pause();
        await Eventually.Holds(() => nodes.Nodes[1].Propose(next) is null);
        await Eventually.Holds(() => nodes.Nodes.Where(node => node.Key < 3).All(node => node.Value.Configuration.Epoch == new Epoch(1)));

        Crypto.ReplicaKeyFile.Load(keyFile, nodes.Genesis).Dispose();

        nodes.Nodes[3].Resume();

        await Eventually.Holds(() => nodes.Nodes[3].Configuration.Epoch == new Epoch(1));
        Crypto.ReplicaKeyFile.Load(keyFile, next.Configuration).Dispose();
        Crypto.ReplicaKeyFile.Load($"{keyFile}.epoch-0", nodes.Genesis).Dispose();
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_replica_that_joined_later_and_lost_its_disk_comes_back_when_the_first_blocks_are_pruned()
    {
        await using var nodes = new TestNodes(4, TestNodes.Limits with { SnapshotBlocks = 16 }) { Tls = TlsMode.Required };
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, Settings);
        await using var client = await nodes.ConnectAsync();
        var file = Path.Combine(nodes.Directory, "next.json");
        foreach (var members in (int[][])[[0, 1, 2, 4], [0, 1, 2, 4]])
        {
            var next = nodes.Draft(nodes.Nodes[0].Configuration, members);
            if (!nodes.Nodes.ContainsKey(4))
            {
                next.Save(file);
                foreach (var node in nodes.Nodes.Values)
                    node.Propose(nodes.Unapproved(next));
                await nodes.StartAsync(4, $"{Settings}, next-epoch-file = {HoconPath.Quote(file)}");
            }

            await Eventually.Holds(() =>
            {
                if (nodes.Nodes[0].Configuration.Epoch < next.Configuration.Epoch)
                    nodes.Nodes[0].Propose(next);
                return Task.FromResult(members.All(member => nodes.Nodes[member].Configuration.Epoch == next.Configuration.Epoch));
            });
            for (var i = 0; i < 60; i++)
                await client.SubmitAsync(StateMachine.KeyValueCommand.Increment("n"u8, 1));
        }

        await nodes.Nodes[4].StopAsync();
        await nodes.StartAsync(4, $"{Settings}, next-epoch-file = {HoconPath.Quote(file)}");

        await Eventually.Holds(() => nodes.Nodes[4].Configuration.Epoch == new Epoch(2));
        await client.SubmitAsync(StateMachine.KeyValueCommand.Increment("n"u8, 1));
        await Eventually.Holds(async () =>
            (await client.StatusAsync(includeDigest: true, TimeSpan.FromSeconds(5))).Select(status => status?.StateDigest).Distinct().Count() == 1);
        // A slow replica may need a second snapshot.
        Assert.NotEqual(0, nodes.Nodes[4].Counters.SnapshotsFetched);
    }

    [Fact]
    public async Task A_node_approves_only_a_valid_next_epoch_that_it_can_run()
    {
        await using var nodes = new TestNodes(1) { Tls = TlsMode.Required };
        await nodes.StartAsync(0, Settings);
        IEpochNode node = nodes.Nodes[0];
        var present = node.Configuration;
        var next = Crypto.NextEpoch.Draft(present, protocol: "chained");

        Assert.Equal([node.Self], node.Approve(next, "next.json").Approved.ApprovedBy(present));
        Assert.Equal("next.json: it is for epoch 2, and epoch 1 comes next", NotApproved(node, Crypto.NextEpoch.Draft(next.Configuration)));
        var other = Crypto.EpochConfiguration.Of(Crypto.KeyGenerator.Create("other", 1).Genesis);
        Assert.Contains("it is for the chain other", NotApproved(node, Crypto.NextEpoch.Draft(other)), StringComparison.Ordinal);
        Assert.Contains(
            "supports the state machine's rules up to version 1",
            NotApproved(node, Crypto.NextEpoch.Draft(present, stateMachineVersion: 2)),
            StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_node_approves_new_share_keys_once_it_has_its_own()
    {
        await using var nodes = new TestNodes(1, signatures: "bls") { Tls = TlsMode.Required };
        await nodes.StartAsync(0, Settings);
        IEpochNode node = nodes.Nodes[0];
        var renewed = RenewedKeyFile.NameOf(nodes.SaveKeys(0));
        var file = Path.Combine(nodes.Directory, "next.json");
        var members = MemberKeys.Make(node.Configuration, node.Configuration.Validators, []);
        var next = Crypto.NextEpoch.Draft(node.Configuration, members.Validators, commitments: members.Commitments);

        Assert.Contains("r0 has a new share key in epoch 1", NotApproved(node, next, file), StringComparison.Ordinal);
        members.Shares[0].Save(RenewedKeyFile.ShareFileOf(file, node.Self));

        var (approved, made) = node.Approve(next, file);
        Assert.Equal([node.Self], approved.ApprovedBy(node.Configuration));
        Assert.Equal(renewed, made);
        Crypto.ReplicaKeyFile.Load(renewed, next.Configuration).Dispose();
    }

    private static string NotApproved(IEpochNode node, Crypto.NextEpoch next, string file = "next.json") =>
        Assert.Throws<Crypto.ConfigurationProblemException>(() => node.Approve(next, file)).Message;
}
