using Akka.Configuration;
using Akka.Coordination;
using HotStuff.Client;
using HotStuff.StateMachine;
using HotStuff.TestKit;

namespace HotStuff.Persistence.Tests;

/// <summary>Members run the same application, whose actor system is called "app". Chains of typed format 4 may have data of 0.6.0.</summary>
[Trait("Run", "long")]
public sealed class DefaultSpaceTests
{
    private const string Bare = "akka.persistence.hotstuff.space = app";

    private static readonly string AlphasSpace = $"akka.persistence.hotstuff.space = \"{TestAuthorities.OwnerOf("alpha")}/app\"";

    [Fact]
    public async Task Another_member_can_neither_feed_nor_block_an_application()
    {
        var chain = new InMemoryClient(new EventStore());
        await using App alpha = new(chain.As("alpha")), beta = new(chain.As("beta"));
        await using App bare = new(chain.As("beta"), Bare), intruder = new(chain.As("beta"), AlphasSpace);
        Assert.Equal("ok", await (await beta.RecoverAsync("a")).PersistAsync("of beta"));
        Assert.Equal("ok", await (await bare.RecoverAsync("a")).PersistAsync("planted"));
        Assert.True(await beta.Lease("beta").Acquire() && await bare.Lease("beta").Acquire());
        Assert.Contains("another authority", await (await intruder.RecoverAsync("a")).PersistAsync("planted"));

        Assert.Equal("ok", await (await alpha.RecoverAsync("a")).PersistAsync("of alpha"));

        Assert.Equal(["of alpha"], (await alpha.RecoverAsync("a")).Events);
        Assert.Equal("of alpha", (await intruder.Follow(intruder.Queries.AllEvents(null)).ReadAsync().Soon()).Event);
        Assert.True(await alpha.Lease("alpha").Acquire());
    }

    [Fact]
    public async Task A_founder_keeps_its_space_when_a_second_member_joins()
    {
        var chain = new InMemoryClient(new EventStore());
        await using App alone = new(chain.As("alpha"));
        await (await alone.RecoverAsync("a")).PersistAsync("event");

        await using App beta = new(chain.As("beta")), restarted = new(chain.As("alpha"));

        Assert.Empty((await beta.RecoverAsync("a")).Events);
        Assert.Equal(["event"], (await restarted.RecoverAsync("a")).Events);
    }

    [Fact]
    public async Task On_an_older_chain_a_single_member_continues_in_its_space_and_several_must_choose()
    {
        var chain = new InMemoryClient(new EventStore()) { TypedFormat = 4 };
        await using App old = new(chain.As("alpha"), Bare), upgraded = new(chain.As("alpha"));
        await (await old.RecoverAsync("a")).PersistAsync("event");
        chain.TypedFormat = Latest.Format;
        Assert.Equal(["event"], (await upgraded.RecoverAsync("a")).Events);

        chain.As("beta");
        await using App restarted = new(chain.As("alpha")), chosen = new(chain.As("alpha"), Bare);

        var failure = await Assert.ThrowsAsync<ConfigurationException>(() => restarted.RecoverAsync("new"));
        Assert.Matches($"\"app\".*\"{TestAuthorities.OwnerOf("alpha")}/app\"", failure.Message);
        await Assert.ThrowsAsync<ConfigurationException>(() => restarted.AllAsync(restarted.Queries.AllEvents(null)));
        await Assert.ThrowsAsync<LeaseException>(() => restarted.Lease("new").Acquire());
        Assert.Equal(["event"], (await chosen.RecoverAsync("a")).Events);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_member_finds_its_events_with_a_new_authority_key_and_only_the_genesis_file()
    {
        await using var chain = await TestCluster.CreateAsync<EventStore>(new() { Replicas = 1, Authorities = ["alpha", "beta"] });
        await using App before = new(chain.As("alpha")), beta = new(chain.As("beta"));
        await (await before.RecoverAsync("a")).PersistAsync("event");

        await chain.ReplaceAuthorityAsync("alpha");
        await using var after = new App(chain.As("alpha", "another client"));

        var entity = await after.RecoverAsync("a");
        Assert.Equal(["event"], entity.Events);
        Assert.Equal("ok", await entity.PersistAsync("next"));
        Assert.Empty((await beta.RecoverAsync("a")).Events);
    }
}
