using Akka.Configuration;
using HotStuff.Client;
using HotStuff.StateMachine;
using HotStuff.TestKit;

namespace HotStuff.Persistence.Tests;

[Trait("Run", "long")]
public sealed class RenamedSystemTests
{
    private static readonly string Alpha = $"{TestAuthorities.OwnerOf("alpha")}/";

    private readonly InMemoryClient _chain = new(new EventStore());

    [Theory]
    [InlineData(true, 4)]
    [InlineData(true, 100)]
    [InlineData(false, 4)]
    public async Task A_renamed_system_reads_and_writes_nothing_until_it_names_its_space(bool hasGrant, int nameLength)
    {
        var (client, prefix, name) = (hasGrant ? _chain.As("alpha") : _chain, hasGrant ? Alpha : "", new string('s', nameLength));
        await PersistAsync(client, name);
        await using App renamed = new(client, name: "web-shop"), repaired = new(client, Space(prefix + name), name: "web-shop");
        // Sharding takes a lease before it recovers.
        Assert.True(await renamed.Lease("node").Acquire());

        var failure = await Assert.ThrowsAsync<ConfigurationException>(() => renamed.RecoverAsync("a"));

        Assert.Matches($"events in \"{prefix}{name}\"\\. .* \"{prefix}web-shop\"$", failure.Message);
        await Assert.ThrowsAsync<ConfigurationException>(() => renamed.AllAsync(renamed.Queries.AllEvents(null)));
        Assert.False(await renamed.SaveAsync("a", 0, day: 1, "state"));
        Assert.Equal([name], (await repaired.RecoverAsync("a")).Events);
    }

    [Fact]
    public async Task A_system_that_has_only_snapshots_is_noticed_too()
    {
        await using App old = new(_chain, name: "shop"), renamed = new(_chain);
        Assert.True(await old.SaveAsync("a", 0, day: 1, "state"));

        await Assert.ThrowsAsync<ConfigurationException>(() => renamed.RecoverAsync("a"));
    }

    [Fact]
    public async Task Two_applications_that_have_events_keep_their_default_spaces()
    {
        await PersistAsync(_chain, "shop");
        await PersistAsync(_chain, "depot", Space("depot"));

        await using App shop = new(_chain, name: "shop"), depot = new(_chain, name: "depot");

        Assert.Empty((await depot.RecoverAsync("new")).Events);
        Assert.Equal(["depot"], (await depot.RecoverAsync("a")).Events);
        Assert.Equal(["shop"], (await shop.RecoverAsync("a")).Events);
    }

    [Fact]
    public async Task A_journal_may_have_its_own_space_while_the_default_one_is_empty()
    {
        const string OwnSpace = "akka.persistence.journal.hotstuff.space = events";
        await PersistAsync(_chain, "shop", OwnSpace);

        await using var restarted = new App(_chain, OwnSpace, name: "shop");

        Assert.Equal(["shop"], (await restarted.RecoverAsync("a")).Events);
    }

    [Theory]
    [InlineData("akka.coordination.lease.hotstuff.space = shop")]
    [InlineData("akka.persistence.query.journal.hotstuff.space = shop")]
    public async Task A_lease_or_read_journal_that_names_the_old_space_hides_no_rename(string settings)
    {
        await PersistAsync(_chain, "shop", settings);

        await using var renamed = new App(_chain, settings);

        await Assert.ThrowsAsync<ConfigurationException>(() => renamed.RecoverAsync("a"));
    }

    [Fact]
    public async Task Neither_other_members_nor_the_leases_of_other_applications_block_a_new_one()
    {
        await PersistAsync(_chain.As("beta"), "shop");
        await PersistAsync(_chain.As("beta"), "shop", Space("bare"));
        await using var leasing = new App(_chain.As("alpha"), name: "singleton");
        Assert.True(await leasing.Lease("node").Acquire());

        await PersistAsync(_chain.As("alpha"), "depot");
    }

    [Fact]
    public async Task A_scope_names_the_space()
    {
        await PersistAsync(_chain.As("alpha"), "shop");
        var scoped = _chain.As("alpha", scope: $"{Alpha}depot");

        await PersistAsync(scoped, "depot");

        await using var renamed = new App(scoped, name: "warehouse");
        Assert.Equal(ClientFailure.Denied, (await Assert.ThrowsAsync<HotStuffClientException>(() => renamed.RecoverAsync("a"))).Reason);
    }

    private static Config Space(string name) => $"akka.persistence.hotstuff.space = \"{name}\"";

    private static async Task PersistAsync(IHotStuffClient client, string name, Config? settings = null)
    {
        await using var app = new App(client, settings, name: name);
        Assert.Equal("ok", await (await app.RecoverAsync("a")).PersistAsync(name));
    }
}
