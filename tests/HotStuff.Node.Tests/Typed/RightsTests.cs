using HotStuff.Crypto;
using HotStuff.Typed.Tests.Members;

namespace HotStuff.Typed.Tests;

/// <summary>Members that share a service, as the test kit plays them.</summary>
[Trait("Run", "long")]
public sealed class RightsTests
{
    [Fact]
    public async Task A_member_cannot_spend_from_the_account_of_another()
    {
        var chain = new InMemoryClient(new Accounts());
        var alpha = new TypedClient(chain.As("alpha"));
        var beta = new TypedClient(chain.As("beta"));
        await alpha.SendAsync(new Open("a"));
        await beta.SendAsync(new Open("b"));

        var theft = await Assert.ThrowsAsync<HotStuffClientException>(() => beta.SendAsync(new Pay("a", "b", 100)));

        Assert.Equal(ClientFailure.Denied, theft.Reason);
        Assert.Equal(TestAuthorities.OwnerOf("beta"), (await alpha.SendAsync(new Pay("a", "b", 5))).Payee);
    }

    [Fact]
    public async Task In_memory_a_hostile_member_achieves_nothing()
    {
        var chain = new InMemoryClient(new RunTwice(() => new Accounts())) { Version = 1 };

        await PlayAsync(chain.As("alpha"), chain.As("beta"), chain.As("gamma"));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task On_replicas_a_hostile_member_achieves_nothing_and_a_version_begins()
    {
        await using var cluster = await TestCluster.CreateAsync<Accounts>(
            new() { Chain = new ChainOptions { StateMachineVersion = 1 }, Authorities = ["alpha", "beta", "gamma"] });
        var alpha = cluster.As("alpha");

        await PlayAsync(alpha, cluster.As("beta"), cluster.As("gamma"));
        await cluster.BeginVersionAsync(2);

        await new TypedClient(alpha).SendAsync(new Pay("a", "b", 1));
        Assert.Equal(2, (await new TypedClient(alpha).ChangesAsync(after: 4).FirstAsync().Soon()).Version);
        Assert.Contains("uses no grant", await DenialAsync(new TypedClient(cluster.Client).SendAsync(new Open("c"))), StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => cluster.As("delta"));
        await cluster.WhenSameStateAsync();
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Timers_run_on_an_idle_cluster_with_authorities()
    {
        await using var cluster = await TestCluster.CreateAsync<Old.Shop>(new() { Chain = ChainOptions.Default, Replicas = 1, Authorities = ["alpha"] });
        var shop = new TypedClient(cluster.As("alpha"));
        await shop.SendAsync(new Old.Stock("tea", 1));
        await shop.SendAsync(new Old.Hold("tea", 1));

        Assert.True((await shop.ChangesAsync(after: 2).FirstAsync().Soon()).IsFromTimer);
    }

    [Fact]
    public async Task Rights_scope_and_expiry_apply_in_memory()
    {
        var clock = new TestClock();
        var chain = new InMemoryClient(new Accounts(), clock: clock);
        var brief = new TypedClient(chain.As("alpha", "brief", expiry: clock.GetUtcNow().AddHours(1)));
        var reader = new TypedClient(chain.As("alpha", "reader", ClientRights.Read, scope: "a"));
        await brief.SendAsync(new Open("a"));
        await brief.SendAsync(new Open("b"));
        clock.Advance(TimeSpan.FromHours(2));

        Assert.Equal(0, await reader.QueryAsync(new Balance("a")));
        Assert.EndsWith("the account is not yours", await DenialAsync(reader.QueryAsync(new Balance("b"))), StringComparison.Ordinal);
        Assert.EndsWith("reader may not write", await DenialAsync(reader.SendAsync(new Open("a2"))), StringComparison.Ordinal);
        Assert.Contains("the rights of brief ended", await DenialAsync(brief.QueryAsync(new Balance("a"))), StringComparison.Ordinal);
        Assert.Contains("the rights of brief ended", await DenialAsync(brief.SendAsync(new Open("c"))), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, "nobody")]
    [InlineData(2, "api")]
    [InlineData(Latest.Format, "api")]
    public async Task A_query_without_consensus_knows_its_caller_from_format_2(int format, string name)
    {
        var chain = new InMemoryClient(new Naming()) { TypedFormat = format };

        Assert.Equal(name, await new TypedClient(chain.As("alpha", "api")).QueryAsync(new Ask()));
        Assert.Equal("nobody", await new TypedClient(chain).QueryAsync(new Ask()));
    }

    [Fact]
    public async Task A_stream_over_http_shows_what_the_grant_of_its_host_may_see()
    {
        var chain = new InMemoryClient(new Accounts()) { Version = 1 };
        await PlayAsync(chain.As("alpha"), chain.As("beta"), chain.As("gamma"));
        await using var host = await WebHost.StartAsync(chain.As("beta"), types: new Accounts());
        using var stream = new StreamReader(await host.Http.GetStreamAsync("/changes?after=0").Soon());

        var lines = new List<string>();
        while (lines.LastOrDefault()?.StartsWith("id: 3-", StringComparison.Ordinal) != true)
            lines.Add(await stream.ReadLineAsync().Soon() ?? throw new EndOfStreamException());

        Assert.Equal(["event: hidden-change", "event: hidden-change", "event: Pay"], lines.Where(line => line.StartsWith("event", StringComparison.Ordinal)));
        Assert.DoesNotContain(lines, line => line.Contains("\"cents\":-5", StringComparison.Ordinal));
    }

    /// <summary>All three members have given their clients the same name.</summary>
    private static async Task PlayAsync(IHotStuffClient ofAlpha, IHotStuffClient ofBeta, IHotStuffClient ofGamma)
    {
        var alpha = new TypedClient(ofAlpha);
        var beta = new TypedClient(ofBeta);
        await alpha.SendAsync(new Open("a"));
        await beta.SendAsync(new Open("b"), "invoice-1");

        await DenialAsync(beta.SendAsync(new Pay("a", "b", 5), "invoice-2"));
        await alpha.SendAsync(new Pay("a", "b", 5), "invoice-1");
        await DenialAsync(beta.QueryAsync(new Balance("a")));
        await DenialAsync(beta.ReadAsync(new Balance("a")));

        Assert.Equal(-5, await alpha.ReadAsync(new Balance("a")));
        Assert.Equal([true, true, false], await HiddenAsync(beta));
        Assert.Equal([true, true, true], await HiddenAsync(new TypedClient(ofGamma)));

        static async Task<List<bool>> HiddenAsync(TypedClient client) =>
            await client.ChangesAsync().Take(3).Select(change => change.IsHidden).ToListAsync().Soon();
    }

    private static async Task<string> DenialAsync(Task call)
    {
        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => call);
        Assert.Equal(ClientFailure.Denied, failure.Reason);
        return failure.Message;
    }

    private sealed class Naming : TypedStateMachine
    {
        public string Query(Ask query) => Caller?.Name ?? "nobody";
    }
}
