using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>Real nodes over TLS, of which r4 is an observer.</summary>
[Trait("Run", "long")]
public sealed class ObserverNodeTests
{
    private const string Settings = "view-timeout.base = 150 ms";

    [Fact]
    [Trait("Run", "long")]
    public Task An_observer_follows_the_chain_and_votes_after_its_promotion() => PromoteAsync("ed25519");

    [Theory]
    [Trait("Run", "long")]
    [InlineData("bls")]
    [InlineData("bls-multi")]
    public Task An_observer_is_promoted_with_any_signature_scheme(string signatures) => PromoteAsync(signatures);

    [Fact]
    [Trait("Run", "long")]
    public async Task A_removed_observer_is_disconnected_and_not_ready()
    {
        await using var nodes = new TestNodes(4) { Tls = TlsMode.Required };
        var observer = await StartAsync(nodes);

        await BeginAsync(nodes, nodes.Approve(NextEpoch.DraftWithObservers(observer.Configuration, [])));

        await Eventually.Holds(async () => (await nodes.Nodes[0].PeersAsync(default)).Observers.IsEmpty);
        await Eventually.Holds(async () => (await observer.ReportAsync(false, default)).Status.PeersProven == 0);
        Assert.False(await IsReadyAsync(observer));
        // The validators may cut it off before it learns of the epoch.
        Assert.Matches("^(removed from the chain|connected to too few replicas \\(0)", NodeHealth.Of(observer, await observer.ReportAsync(false, default)).Reason);
    }

    [Fact]
    public async Task An_observer_announces_no_address_joins_no_management_cluster_and_takes_no_epoch()
    {
        await using var nodes = new TestNodes(1);
        var validator = await nodes.StartAsync(0);
        var draft = nodes.DraftObserver(validator.Configuration);
        await BeginAsync(nodes, draft);
        using var keys = ReplicaKeyFile.Load(nodes.SaveKeys(1), draft.Configuration);
        var notice = AddressNotice.Create(keys, nodes.Genesis.ChainId, PortPlan.Default.Local(9), TimeProvider.System.GetUtcNow());

        var (known, _) = await HotStuffClient.ExchangeAddressesAsync(nodes.ClientOptions, [notice], TimeSpan.FromSeconds(20));
        var observer = await nodes.StartAsync(1, $"ops.enabled = on, {SettingsFor(nodes, draft)}");

        Assert.DoesNotContain(known, one => one.Replica == observer.Self);
        Assert.Null(observer.Ops);
        Assert.Contains("is an observer", observer.Propose(draft)?.Text, StringComparison.Ordinal);
    }

    private static async Task PromoteAsync(string signatures)
    {
        await using var nodes = new TestNodes(4, signatures: signatures) { Tls = TlsMode.Required };
        var observer = await StartAsync(nodes);
        await using var client = await nodes.ConnectAsync();
        await client.SubmitAsync(KeyValueCommand.Increment("n"u8, 1));
        await Eventually.Holds(async () => (await observer.ReportAsync(false, default)).Status.CommandsExecuted == 1);

        var status = await HotStuffClient.AskStatusAsync(nodes.ClientOptions with { AsksObservers = true }, false, TimeSpan.FromSeconds(20));
        Assert.False(Assert.Single(status.Observers).Status!.IsValidator);
        Assert.All(status.Replicas, validator => Assert.InRange(validator!.PeersProven, 2, 3));

        await BeginAsync(nodes, nodes.Draft(observer.Configuration, 0, 1, 2, 4));
        await Eventually.Holds(async () => observer.Configuration.Epoch == new Epoch(2) && await IsReadyAsync(observer));

        // No quorum is left without the former observer.
        await nodes.Nodes[0].StopAsync();
        await client.SubmitAsync(KeyValueCommand.Increment("n"u8, 1));
    }

    private static async Task<ReplicaNode> StartAsync(TestNodes nodes)
    {
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, Settings);
        var draft = nodes.DraftObserver(nodes.Nodes[0].Configuration);
        await BeginAsync(nodes, draft);
        var observer = await nodes.StartAsync(4, SettingsFor(nodes, draft));
        await Eventually.Holds(() => IsReadyAsync(observer));
        return observer;
    }

    private static string SettingsFor(TestNodes nodes, NextEpoch draft)
    {
        var file = Path.Combine(nodes.Directory, "next.json");
        draft.Save(file);
        return $"{Settings}, next-epoch-file = {HoconPath.Quote(file)}";
    }

    private static async Task BeginAsync(TestNodes nodes, NextEpoch next)
    {
        await Eventually.Holds(() => nodes.Nodes[0].Propose(next) is null);
        await Eventually.Holds(() => next.Configuration.Validators.All(one => next.Describes(nodes.Nodes[one.Replica.Index].Configuration)));
    }

    private static async Task<bool> IsReadyAsync(ReplicaNode node) => NodeHealth.Of(node, await node.ReportAsync(false, default)).IsReady;
}
