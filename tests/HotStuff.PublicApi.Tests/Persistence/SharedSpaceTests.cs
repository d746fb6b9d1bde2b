using Akka.Configuration;
using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.Persistence.Tests;

/// <summary>The application has stored everything in the space of the shared section, and a plugin now names another.</summary>
public sealed class SharedSpaceTests : IAsyncLifetime
{
    private const string LeftBehind = "akka.persistence.hotstuff.space = unused";

    private readonly InMemoryClient _chain = new(new EventStore());

    public async Task InitializeAsync()
    {
        await using var old = new App(_chain);
        await (await old.RecoverAsync("a")).PersistAsync("event");
        Assert.True(await old.SaveAsync("a", 1, day: 1, "state"));
    }

    public Task DisposeAsync() => _chain.DisposeAsync().AsTask();

    [Fact]
    public async Task The_default_journal_does_not_start_empty_until_the_shared_section_names_another_space()
    {
        const string Own = "akka.persistence.journal.hotstuff.space = own";
        await using App app = new(_chain, Own), confirmed = new(_chain, $"{Own}\n{LeftBehind}");

        Assert.Contains("an unused name", (await Assert.ThrowsAsync<ConfigurationException>(() => app.RecoverAsync("new"))).Message);
        await Assert.ThrowsAsync<ConfigurationException>(() => app.AllAsync(app.Queries.CurrentAllEvents(null)));
        Assert.Equal("ok", await (await confirmed.RecoverAsync("new")).PersistAsync("event"));

        // With data of its own, it fails only for ids of the shared space.
        Assert.Empty((await app.RecoverAsync("newer")).Events);
        Assert.Contains("events of a", (await Assert.ThrowsAsync<ConfigurationException>(() => app.RecoverAsync("a"))).Message);
        await Assert.ThrowsAsync<ConfigurationException>(() => app.AllAsync(app.Queries.CurrentEventsByPersistenceId("a", 0, 9)));
    }

    [Fact]
    public async Task The_default_read_journal_does_not_start_empty_but_another_may()
    {
        await using var app = new App(_chain, """
            akka.persistence.query.journal.hotstuff.space = orders
            partner { class = "HotStuff.Persistence.ReadJournalProvider, HotStuff.Persistence", space = partner }
            """);

        await Assert.ThrowsAsync<ConfigurationException>(() => app.AllAsync(app.Queries.CurrentAllEvents(null)));
        Assert.Empty(await app.AllAsync(app.System.ReadJournalFor<HotStuffReadJournal>("partner").CurrentAllEvents(null)));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Plugins_need_the_shared_chain_only_until_their_own_has_data()
    {
        using var folder = new TemporaryDirectory();
        var (chain, shared) = (folder.File("chain"), folder.File("shared.json"));
        var own = $"genesis-file = {HoconPath.Quote(Path.Combine(chain, "genesis.json"))}";
        var settings = $$"""
            akka.persistence.journal.hotstuff { {{own}}, space = events }
            akka.persistence.snapshot-store.hotstuff { {{own}}, space = snapshots }
            akka.coordination.lease.hotstuff { {{own}}, heartbeat-timeout = 5m, lease-operation-timeout = 2m }
            """;
        // Fails each request at once, where an outage would take a timeout.
        await File.WriteAllTextAsync(shared, "damaged");
        try
        {
            (await HotStuffProcess.RunAsync(
                Eventually.Deadline, "up", "--dir", chain, "--machine", "events", "--replicas", "1", "--base-port", $"{FreePorts.BasePort(1)}")).Succeeded();
            await using App app = App.Of(shared, settings), confirmed = App.Of(folder.File("none.json"), settings);
            var failure = await Assert.ThrowsAnyAsync<Exception>(() => app.RecoverAsync("a"));
            await (await confirmed.RecoverAsync("a")).PersistAsync("event");

            Assert.Equal(["event"], (await app.RecoverAsync("a")).Events);
            Assert.Empty((await app.RecoverAsync("new")).Events);
            Assert.True(await app.Lease("one").Acquire());
            Assert.Contains("could not check", failure.Message);
        }
        finally
        {
            await HotStuffProcess.RunAsync(Eventually.Deadline, "down", "--dir", chain);
        }
    }

    [Fact]
    public async Task Other_plugins_fail_only_for_ids_whose_data_is_in_the_shared_space()
    {
        await using var app = new App(_chain, """
            akka.persistence.snapshot-store.hotstuff.space = own
            second { class = "HotStuff.Persistence.ChainJournal, HotStuff.Persistence", space = own }
            """);

        Assert.Contains("snapshots of a", (await Assert.ThrowsAsync<ConfigurationException>(() => app.RecoverAsync("a"))).Message);
        Assert.Null((await app.RecoverAsync("new")).Snapshot);
        Assert.IsType<ReplayMessagesFailure>(await ReplayAsync("a"));
        Assert.IsType<RecoverySuccess>(await ReplayAsync("new"));

        Task<object> ReplayAsync(string id) => Akka.Persistence.Persistence.Instance.Apply(app.System).JournalFor("second")
            .Ask<object>(asker => new ReplayMessages(1, 9, 9, id, asker), Eventually.Deadline, default);
    }
}
