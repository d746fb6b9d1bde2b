using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static HotStuff.Typed.Tests.Machines;

namespace HotStuff.Typed.Tests;

/// <summary>The room for request ids from typed format 3, and their expiry.</summary>
[Trait("Run", "long")]
public sealed class ResponseQuotaTests
{
    internal const int Quota = 64 * 1024;
    internal const long Day = 24 * 3_600_000;
    internal const string OrderJson = """{"prices":{},"tags":[]}""";

    private readonly IStateMachine _office = new Office(maxResponseBytes: Quota);

    [Theory]
    [InlineData(null)]
    [InlineData(Quota)]
    public async Task A_full_share_blocks_neither_retries_nor_commands_without_an_identifier(int? quota)
    {
        var office = new TypedClient(new InMemoryClient(_office, new() { ResponseQuota = quota }).As("alpha"));

        var accepted = await FillAsync(office);

        Assert.Equal(1, await office.SendAsync(new Order([], []), "0"));
        Assert.Equal(accepted + 1, await office.SendAsync(new Order([], [])));
    }

    [Fact]
    public async Task Each_member_gets_its_whole_quota_and_no_more_under_another_name()
    {
        var chain = new InMemoryClient(_office, new() { ResponseQuota = Quota });

        Assert.InRange(await FillAsync(new TypedClient(chain.As("alpha"))), Quota / 205, Quota / 200);
        Assert.Equal(0, await FillAsync(new TypedClient(chain.As("alpha", "other"))));
        Assert.InRange(await FillAsync(new TypedClient(chain.As("beta"))), Quota / 205, Quota / 200);
    }

    [Theory]
    [InlineData(2, null, true)]
    [InlineData(3, null, false)]
    [InlineData(3, Quota, true)]
    [InlineData(3, Quota, false)]
    [InlineData(Latest.Format, null, false)]
    [InlineData(Latest.Format, Quota, true)]
    [InlineData(Latest.Format, Quota, false)]
    public async Task Commands_are_rejected_from_the_limit_that_the_metrics_show(int format, int? quota, bool hasGrant)
    {
        var (limits, grant) = (new ProtocolLimits { ResponseQuota = quota, TypedFormat = format }, Grant("api", authority: 1));
        var chain = new InMemoryClient(_office, limits);

        await FillAsync(new TypedClient(hasGrant ? chain.As(grant) : chain));

        var shares = MachineViews.Of(_office).ResponseShares(limits with { Authorities = hasGrant ? new([grant.Owner]) : null });
        var share = Assert.Single(shares, one => one.IsNearlyFull);
        Assert.InRange(share.Used, share.Limit, share.Limit + 250);
    }

    [Theory]
    [InlineData(2, null)]
    [InlineData(3, Quota)]
    [InlineData(Latest.Format, Quota)]
    public async Task A_share_is_reported_as_nearly_full_before_a_refusal_goes_unstored(int format, int? quota)
    {
        var limits = new ProtocolLimits { ResponseQuota = quota, TypedFormat = format };
        var office = new TypedClient(new InMemoryClient(_office, limits));

        for (var id = 0; !MachineViews.Of(_office).ResponseShares(limits).Any(share => share.IsNearlyFull); id++)
            Assert.False((await Assert.ThrowsAsync<RefusedException>(() => office.SendAsync(new Reject("no"), $"{id}"))).OtherCallMayRun);

        Assert.Equal("withoutEffect", Assert.Single(MachineViews.Of(_office).ResponseShares(limits), share => share.IsNearlyFull).Commands);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(Latest.Format)]
    public void An_identifier_from_any_format_is_kept_for_a_day_and_then_leaves_nothing(int format)
    {
        _office.Run(Named(1, Start), format: format);

        Assert.Equal("\01"u8, _office.Run(Named(1, Start + Day), Start + Day));
        _office.Run(Envelope.Tick, Start + Day + 1);
        Assert.Equal("cdjx", _office.OwnEntriesOf());
    }

    [Fact]
    public void Each_command_removes_at_most_16_expired_responses()
    {
        for (var id = 0; id < 40; id++)
            _office.Run(Named(id, Start));

        Assert.Equal([24, 8, 0], Enumerable.Range(0, 3).Select(_ => IdsAfterTick(_office)));
    }

    [Fact]
    public void Large_responses_are_removed_one_at_a_time()
    {
        var machine = new OneTable<int, int>(_ => new string('a', 20_000));
        for (var id = 0; id < 3; id++)
            machine.Run(Command(id, nameof(Do), "{}", Start, isNamed: true));

        Assert.Equal([2, 1, 0], Enumerable.Range(0, 3).Select(_ => IdsAfterTick(machine)));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task With_a_quota_the_state_is_on_disk_and_the_health_check_warns_before_a_share_is_full()
    {
        var hosts = new List<IServiceProvider>();
        await using var cluster = await TestCluster.CreateAsync<Old.Shop>(WithHealthChecks(hosts) with
        {
            Limits = ChainOptions.Default.Limits with { ResponseQuota = Quota },
            Authorities = ["alpha"],
        });
        var (shop, health) = (new TypedClient(cluster.As("alpha")), hosts[0].GetRequiredService<HealthCheckService>());
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Entries["hotstuff"].Status);
        Assert.IsType<StateStore.OverlayEntries>(((IStoredMachine)hosts[0].GetRequiredService<ReplicaService>().Typed!).Store.Stored);

        await Task.WhenAll(Enumerable.Range(0, 190).Select(id => shop.SendAsync(new Old.Stock("tea", 1), $"{id}")));

        await Eventually.Holds(async () => (await health.CheckHealthAsync()).Entries["hotstuff"].Status == HealthStatus.Degraded);
        Assert.Equal(191, (await shop.SendAsync(new Old.Stock("tea", 1), "last")).Count);
        await cluster.KillAsync(0);
        await cluster.StartAsync(0);
        Assert.Equal(191, (await shop.SendAsync(new Old.Stock("tea", 1), "last")).Count);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_replica_that_gets_a_quota_while_its_state_is_in_memory_asks_for_a_restart()
    {
        var hosts = new List<IServiceProvider>();
        await using var cluster = await TestCluster.CreateAsync<Old.Shop>(WithHealthChecks(hosts));

        await cluster.BeginEpochAsync("the quota", current => NextEpoch.Draft(current, limits: current.Limits with { ResponseQuota = Quota }));

        await Eventually.Holds(async () => (await HealthAsync()).Status == HealthStatus.Degraded);
        Assert.EndsWith("to move its state to disk", (await HealthAsync()).Description, StringComparison.Ordinal);
        await cluster.KillAsync(0);
        await cluster.StartAsync(0);
        await Eventually.Holds(async () => (await HealthAsync()).Status == HealthStatus.Healthy);

        async Task<HealthReportEntry> HealthAsync() =>
            (await hosts[^1].GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["hotstuff"];
    }

    private static TestClusterOptions WithHealthChecks(List<IServiceProvider> hosts) => new()
    {
        Replicas = 1,
        Chain = new ChainOptions { HasExactQuotas = true },
        Configure = (_, host) =>
        {
            host.Services.AddHealthChecks().AddHotStuffReplica();
            host.Services.AddOptions<HealthCheckServiceOptions>().Configure<IServiceProvider>((_, services) => hosts.Add(services));
        },
    };

    private static byte[] Named(int id, long deadline) => Command(id, nameof(Order), OrderJson, deadline, isNamed: true);

    private static int IdsAfterTick(IStateMachine machine)
    {
        machine.Run(Envelope.Tick, Start + Day + 1);
        return machine.OwnEntriesOf().Count(kind => kind == (char)OwnEntry.RequestId);
    }

    /// <summary>Returns the number of commands that were accepted.</summary>
    private static async Task<int> FillAsync(TypedClient office)
    {
        var accepted = 0;
        var failure = await Assert.ThrowsAsync<HotStuffClientException>(async () =>
        {
            for (; accepted < 1_000; accepted++)
                await office.SendAsync(new Order([], []), $"{accepted}");
        });
        Assert.Equal(ClientFailure.Overloaded, failure.Reason);
        return accepted;
    }
}
