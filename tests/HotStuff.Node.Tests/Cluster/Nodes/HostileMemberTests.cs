using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>The drafts and address notices of a hostile member, sent to running nodes.</summary>
[Trait("Run", "long")]
public sealed class HostileMemberTests
{
    private const string Settings = "view-timeout.base = 150 ms";
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task A_draft_has_peers_only_from_its_second_approval_until_it_is_withdrawn()
    {
        await using var nodes = new TestNodes(4, DraftingChain.Limits);
        var node = await nodes.StartAsync(0, Settings);
        var next = nodes.Draft(node.Configuration, 0, 1, 2, 3, 4, 5);
        Assert.Equal("a change is pending only with 2 approvals", node.Propose(new NextEpoch(next.Configuration, [next.Approvals[3]]))?.Text);

        node.Propose(nodes.Unapproved(next));
        await Eventually.Holds(async () => (await node.PeersAsync(default)).Links.Count() == 5);
        foreach (var replica in (int[])[1, 2])
            await HotStuffClient.WithdrawAsync(nodes.ClientOptions, Withdrawal.Create(nodes.KeysOf(replica).CreateSigner(), next), Bound);

        await Eventually.Holds(async () => (await node.PeersAsync(default)).Links.Count() == 3);
        Assert.StartsWith("the change was withdrawn", node.Propose(next)?.Text, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task The_key_of_an_abandoned_draft_does_not_keep_the_real_replica_out()
    {
        await using var nodes = new TestNodes(4, DraftingChain.Limits);
        for (var i = 0; i < 3; i++)
            await nodes.StartAsync(i, Settings);
        var current = nodes.Nodes[0].Configuration;
        var real = nodes.Draft(current, 0, 1, 2, 4);
        var (address, keys) = (real.Configuration.Validators[3].Address, ReplicaKeys.Create(current, new ReplicaId(4)));
        var rival = nodes.Unapproved(nodes.Approve(NextEpoch.Draft(current, current.Validators.Add(keys.Describe(address)))));
        await HotStuffClient.ProposeEpochAsync(nodes.ClientOptions, rival, Bound);
        await Eventually.Holds(async () => (await nodes.Nodes[0].PeersAsync(default)).Find(keys.Replica) is not null);
        Assert.DoesNotContain(await AnnounceAsync(nodes, keys, address with { Host = "127.0.0.2" }), kept => kept.Replica == keys.Replica);

        var file = Path.Combine(nodes.Directory, "next.json");
        real.Save(file);
        await nodes.StartAsync(4, $"{Settings}, next-epoch-file = {HoconPath.Quote(file)}");
        var submission = new EpochSubmission(nodes.ClientOptions, real, Bound);

        Assert.Null((await submission.ProposeAsync(Bound, default)).Reason);
        Assert.Equal(EpochStage.Begun, (await submission.WaitAsync(Bound, default)).Stage);
    }

    [Fact]
    public async Task A_replayed_notice_does_not_change_the_address_that_a_replica_announces()
    {
        await using var nodes = new TestNodes(4, DraftingChain.Limits);
        var node = await nodes.StartAsync(0, Settings);
        var listed = node.Description.Address;

        await AnnounceAsync(nodes, nodes.KeysOf(0), listed with { Host = "127.0.0.2" }, years: -1);

        Assert.Equal(listed, node.Description.Address);
    }

    [PlatformTheory(Needs.SecondLoopback)]
    [Trait("Run", "long")]
    [InlineData(TlsMode.Required)]
    [InlineData(TlsMode.Off)]
    public async Task A_member_that_claims_an_address_first_does_not_cut_off_the_replica_that_moves_there(TlsMode tls)
    {
        await using var nodes = new TestNodes(4, DraftingChain.Limits) { Tls = tls };
        await nodes.StartAsync(1, Settings);
        await nodes.StartAsync(2, Settings);
        await AnnounceAsync(nodes, nodes.KeysOf(0), nodes.Genesis.Validators[3].Address with { Host = "127.0.0.2" });

        await nodes.StartAsync(3, $"{Settings}, moved-to = 127.0.0.2");

        foreach (var node in nodes.Nodes.Values)
            await Eventually.Holds(async () => (await node.PeersAsync(default)).Links.Count(link => link.Proven) == 2);
        await using var client = await nodes.ConnectAsync();
        await client.SubmitAsync(StateMachine.KeyValueCommand.Increment("n"u8, 1));
    }

    private static async Task<IReadOnlyList<AddressNotice>> AnnounceAsync(
        TestNodes nodes, ReplicaKeys keys, ReplicaAddress address, int years = 10)
    {
        var notice = AddressNotice.Create(keys.CreateSigner(), nodes.Genesis.ChainId, address, TimeProvider.System.GetUtcNow().AddYears(years));
        return (await HotStuffClient.ExchangeAddressesAsync(nodes.ClientOptions, [notice], Bound)).Notices;
    }
}
