using System.Buffers;
using Akka.Streams.Dsl;
using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.Persistence.Tests;

/// <summary>Something happens between two requests of one call. The numbers 2 and 3 are typed formats.</summary>
[Trait("Run", "long")]
public sealed class RaceTests : IAsyncLifetime
{
    // One command deletes 20 of these events.
    private static readonly object[] Bulky = [.. Enumerable.Repeat(new Tagged("x", Enumerable.Range(0, 100).Select(tag => $"{tag}")), 50)];

    private readonly EventStore _store = new();
    private readonly ManualTime _clock = new();
    private readonly InMemoryClient _chain;
    private readonly Tap _link;
    private readonly App _app;
    private readonly App _other;

    public RaceTests()
    {
        // Small commands make the large events and snapshots take several.
        _chain = new InMemoryClient(_store, new() { MaxCommandBytes = 64 * 1024 });
        _link = new Tap(_chain);
        (_app, _other) = (new App(_link, clock: _clock), new App(_chain));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_app.DisposeAsync().AsTask(), _other.DisposeAsync().AsTask());

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(Latest.Format)]
    public async Task The_snapshot_that_was_saved_last_wins_over_a_clock_that_was_ahead_and_over_a_delayed_copy(int format)
    {
        _chain.TypedFormat = format;
        Assert.True(await _app.SaveAsync("a", 0, day: 9, "first") && await _other.SaveAsync("a", 0, day: 1, "last"));

        foreach (var (_, command) in _link.Requests)
            await _chain.SubmitAsync(command);

        Assert.Equal("last", (await _app.RecoverAsync("a")).Snapshot);
        Assert.Equal(format == 2 ? 1 : 0, _link.Count(EventOperation.SaveSnapshot));
    }

    [Fact]
    public async Task An_overtaken_save_fails_spares_the_acknowledged_snapshot_and_leaves_no_parts()
    {
        _link.Interrupt(EventOperation.Upload, () => _other.SaveAsync("a", 0, day: 1, "last"));

        Assert.False(await _app.SaveAsync("a", 0, day: 9, new byte[100_000]));

        Assert.Equal("last", (await _app.RecoverAsync("a")).Snapshot);
        Assert.InRange(StoredBytes(), 0, 1000);
    }

    [Theory]
    [InlineData(2, "Snapshots")]
    [InlineData(2, "Page")]
    [InlineData(3, "Snapshots")]
    [InlineData(3, "End")]
    [InlineData(3, "Page")]
    [InlineData(Latest.Format, "Snapshots")]
    [InlineData(Latest.Format, "End")]
    [InlineData(Latest.Format, "Page")]
    public async Task A_recovery_fails_if_another_actor_replaces_its_events_by_a_snapshot(int format, string after)
    {
        _chain.TypedFormat = format;
        var old = await _other.RecoverAsync("a");
        await old.PersistAsync(new byte[300_000], "on the second page");
        _link.Interrupt(Enum.Parse<EventOperation>(after), async () =>
        {
            await old.RunAsync(actor => actor.SaveSnapshot("both"));
            await old.RunAsync(actor => actor.DeleteMessages(2));
        });

        Assert.Contains("were deleted", (await Assert.ThrowsAsync<InvalidOperationException>(() => _app.RecoverAsync("a"))).Message);
        Assert.Equal("both", (await _app.RecoverAsync("a")).Snapshot);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(Latest.Format)]
    public async Task A_recovery_waits_for_a_deletion_in_flight_but_a_write_does_not(int format)
    {
        _chain.TypedFormat = format;
        var (entity, resume) = (await _app.RecoverAsync("a"), new TaskCompletionSource());
        await entity.PersistAsync(Bulky);
        _link.Interrupt(EventOperation.Delete, () => resume.Task);
        _ = entity.RunAsync(actor => actor.DeleteMessages(50));
        Assert.Equal("ok", await entity.PersistAsync("kept"));

        var firstReply = _app.Journal.Ask<object>(asker => new ReplayMessages(1, 99, 99, "a", asker), Eventually.Deadline, CancellationToken.None);
        await _app.RecoverAsync("b");
        resume.SetResult();

        Assert.Equal("kept", Assert.IsType<ReplayedMessage>(await firstReply).Persistent.Payload);
    }

    [Fact]
    public async Task An_interrupted_deletion_hides_its_whole_range_and_the_next_one_frees_the_storage()
    {
        var entity = await _app.RecoverAsync("a");
        await entity.PersistAsync(Bulky);
        _link.Interrupt(EventOperation.Delete, () => throw new IOException("cut off"));

        Assert.Contains("cut off", await entity.RunAsync(actor => actor.DeleteMessages(50)));

        Assert.Empty((await _other.RecoverAsync("a")).Events);
        Assert.Empty(await _other.AllAsync(_other.Queries.CurrentEventsByTag("7", null)));
        await entity.RunAsync(actor => actor.DeleteMessages(1));
        Assert.InRange(StoredBytes(), 0, 1000);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(100_000)]
    public async Task A_retried_write_that_was_stored_succeeds_although_another_actor_has_written_since(int length)
    {
        var entity = await _app.RecoverAsync("a");
        _link.Interrupt(EventOperation.Append, async () => await (await _other.RecoverAsync("a")).PersistAsync("next"), isRetried: true);

        Assert.Equal("ok", await entity.PersistAsync(new byte[length]));
        Assert.StartsWith("failed: another actor", await entity.PersistAsync("next"));
    }

    [Fact]
    public async Task A_bounded_query_completes_if_its_last_event_is_deleted_before_it_is_seen()
    {
        var (entity, resume) = (await _other.RecoverAsync("a"), new TaskCompletionSource());
        await entity.PersistAsync("seen");
        _link.Interrupt(EventOperation.Growth, () => resume.Task);
        var live = _app.Follow(_app.Queries.EventsByPersistenceId("a", 1, 2));
        await live.ReadAsync().Soon();
        await Eventually.Holds(() => _link.Count(EventOperation.Growth) > 0);

        await entity.PersistAsync("missed");
        await entity.RunAsync(actor => actor.DeleteMessages(2));
        resume.SetResult();
        _clock.Advance(TimeSpan.FromSeconds(2));

        await live.Completion.Soon();
    }

    [Theory]
    [InlineData("tag", 1, "1 3")]
    [InlineData("tag", 2, null)]
    [InlineData("tag", 3, null)]
    [InlineData("events", 2, null)]
    [InlineData("events", 3, null)]
    [InlineData("id", 2, null)]
    [InlineData("id", 3, null)]
    [Trait("Run", "long")]
    public async Task A_current_query_fails_only_if_a_deletion_overtakes_it(string kind, int deleted, string? expected)
    {
        var (entity, numbers) = (await _other.RecoverAsync("a"), (string?)null);
        await entity.PersistAsync(new Tagged(new byte[300_000], ["t"]), new Tagged("x", [deleted == 2 ? "t" : "u"]), new Tagged("x", ["t"]));
        AfterFirstPage(() => entity.RunAsync(actor => actor.DeleteMessages(deleted)), isCounted: kind != "id");
        var query = kind switch
        {
            "id" => _app.Queries.CurrentEventsByPersistenceId("a", 1, 3),
            "tag" => _app.Queries.CurrentEventsByTag("t", null),
            _ => _app.Queries.CurrentAllEvents(null),
        };

        var failure = await Record.ExceptionAsync(async () => numbers = string.Join(' ', await _app.AllAsync(query.Select(one => one.SequenceNr))));

        Assert.Contains(expected ?? "events of a were deleted", failure?.Message ?? numbers);
    }

    [Theory]
    [InlineData("tag")]
    [InlineData("events")]
    public async Task A_current_query_survives_the_deletion_of_events_that_it_would_not_return(string kind)
    {
        var (hot, cold) = (await _other.RecoverAsync("hot"), await _other.RecoverAsync("cold"));
        await hot.PersistAsync(new Tagged("x", ["t"]), new Tagged(new byte[300_000], ["t"]));
        if (kind == "tag")
            await hot.PersistAsync("untagged");
        await cold.PersistAsync([.. Enumerable.Repeat(new Tagged("x", ["t"]), 37)]);
        AfterFirstPage(async () =>
        {
            await hot.PersistAsync(new Tagged("after the end", ["t"]));
            await hot.RunAsync(actor => actor.DeleteMessages(actor.LastSequenceNr));
        });

        var events = await _app.AllAsync(kind == "tag" ? _app.Queries.CurrentEventsByTag("t", null) : _app.Queries.CurrentAllEvents(null));

        Assert.Equal(39, events.Count);
        Assert.Empty((await _other.RecoverAsync("hot")).Events);
    }

    [Fact]
    public async Task Every_query_fails_for_an_offset_beyond_the_end()
    {
        await (await _app.RecoverAsync("a")).PersistAsync("event");
        var (queries, ahead) = (_app.Queries, Offset.Sequence(2));
        Source<EventEnvelope, Akka.NotUsed>[] sources =
            [queries.CurrentAllEvents(ahead), queries.CurrentEventsByTag("t", ahead), queries.AllEvents(ahead), queries.EventsByTag("t", ahead)];

        foreach (var source in sources)
            Assert.Contains("offset 2 is beyond the last offset 1", (await Assert.ThrowsAnyAsync<Exception>(() => _app.AllAsync(source))).Message);
        Assert.Empty(await _app.AllAsync(queries.CurrentAllEvents(Offset.Sequence(1))));
    }

    [Fact]
    public async Task An_offset_from_before_a_restore_does_not_continue_in_the_new_history()
    {
        await (await _app.RecoverAsync("a")).PersistAsync(new Tagged("first", ["t"]), new Tagged("second", ["t"]));
        var old = (await _app.AllAsync(_app.Queries.CurrentAllEvents(null)))[0].Offset;

        _link.History = 70_000;
        var current = (await _app.AllAsync(_app.Queries.CurrentAllEvents(Offset.Sequence(0))))[0].Offset;
        foreach (var query in new[] { _app.Queries.CurrentAllEvents(old), _app.Queries.EventsByTag("t", old).Take(1) })
            Assert.EndsWith($"continue with {current}", (await Assert.ThrowsAsync<InvalidOperationException>(() => _app.AllAsync(query))).Message);
        Assert.Equal("second", Assert.Single(await _app.AllAsync(_app.Queries.CurrentEventsByTag("t", current))).Event);

        _link.History = 90_000;
        await Assert.ThrowsAsync<InvalidOperationException>(() => _app.AllAsync(_app.Queries.CurrentAllEvents(current)));
    }

    [Fact]
    public async Task A_current_query_fails_if_the_chain_is_restored_meanwhile()
    {
        await (await _app.RecoverAsync("a")).PersistAsync("event");
        _link.Interrupt(EventOperation.Page, () => Task.FromResult(_link.History = 1));

        Assert.Contains("restored", (await Assert.ThrowsAnyAsync<Exception>(() => _app.AllAsync(_app.Queries.CurrentAllEvents(null)))).Message);
    }

    [Fact]
    public async Task A_live_query_on_the_client_of_the_application_fails_instead_of_continuing_in_a_restored_chain()
    {
        var entity = await _app.RecoverAsync("a");
        await entity.PersistAsync("lost");
        await using var events = new IndexReader(StoreClient.Of(_app.System), EventIndex.All, "", isLive: true)
            .ReadAsync(first: 1, long.MaxValue).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync().AsTask().Soon());

        _link.History = 1;
        await entity.PersistAsync("of another history");

        Assert.Contains("restored", (await Assert.ThrowsAsync<InvalidOperationException>(() => events.MoveNextAsync().AsTask().Soon())).Message);
    }

    private int StoredBytes()
    {
        var state = new ArrayBufferWriter<byte>();
        _store.Snapshot(state);
        return state.WrittenCount;
    }

    // A query over several ids discards its first page if more follow.
    private void AfterFirstPage(Func<Task> action, bool isCounted = true) =>
        _link.Interrupt(EventOperation.Page, !isCounted ? action : () =>
        {
            _link.Interrupt(EventOperation.Page, action);
            return Task.CompletedTask;
        });
}
