using Akka.Hosting;
using Akka.Streams.Dsl;
using HotStuff.Client;
using HotStuff.StateMachine;
using HotStuff.TestKit;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Persistence.Tests;

public sealed class JournalTests
{
    private static readonly Tagged Rejected = new("rejected", [new string('t', 513)]);

    private readonly Tap _chain = new(new InMemoryClient(new EventStore()));

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Of_two_actors_with_one_id_the_second_fails_even_after_skipping_numbers(int skipped)
    {
        await using App one = new(_chain), other = new(_chain);
        var (first, second) = (await one.RecoverAsync("a"), await other.RecoverAsync("a"));
        Assert.Equal("ok", await first.PersistAsync("first"));
        for (var i = 0; i < skipped; i++)
            Assert.StartsWith("rejected", await second.PersistAsync(Rejected));

        Assert.StartsWith("failed: another actor", await second.PersistAsync("second"));
        Assert.Equal(["first"], (await other.RecoverAsync("a")).Events);
    }

    [Fact]
    public async Task A_later_recovery_in_the_same_system_does_not_let_a_stale_actor_write()
    {
        await using var app = new App(_chain);
        var stale = await app.RecoverAsync("a");
        await (await app.RecoverAsync("a")).PersistAsync("first");
        var current = await app.RecoverAsync("a");
        foreach (var entity in (Entity[])[stale, current])
            Assert.StartsWith("rejected", await entity.PersistAsync(Rejected));

        Assert.StartsWith("failed: another actor", await stale.PersistAsync("stale"));
        Assert.Equal("ok", await current.PersistAsync("second"));
    }

    [Fact]
    public async Task An_actor_continues_from_a_snapshot_with_the_number_of_a_rejected_event()
    {
        await using var app = new App(_chain);
        var entity = await app.RecoverAsync("a");
        await entity.PersistAsync("first");
        await entity.PersistAsync(Rejected);
        await entity.RunAsync(actor => actor.SaveSnapshot("state"));

        Assert.Equal("ok", await (await app.RecoverAsync("a")).PersistAsync("second"));
        Assert.Equal(["second"], (await app.RecoverAsync("a")).Events);
    }

    [Fact]
    public async Task An_actor_cannot_write_after_a_restore_has_lost_its_events()
    {
        await using var app = new App(_chain);
        var (entity, restored) = (await app.RecoverAsync("a"), new InMemoryClient(new EventStore()));
        await entity.PersistAsync("kept");
        await restored.SubmitAsync(_chain.Requests.Single(request => request.Operation == EventOperation.Append).Bytes);
        await entity.PersistAsync("lost");
        _chain.Chain = restored;

        Assert.StartsWith("failed", await entity.PersistAsync("depends on the lost event"));
    }

    [Fact]
    public async Task No_event_is_stored_after_a_failed_one_of_its_writer()
    {
        await using var app = new App(_chain);
        Assert.IsType<WriteMessagesSuccessful>(await WriteAsync(app, Event(1)));
        _chain.Before = _ => throw new HotStuffClientException(ClientFailure.CommandTooLarge, "a new epoch");
        Assert.IsType<WriteMessagesFailed>(await WriteAsync(app, Event(2)));
        _chain.Before = _ => Task.CompletedTask;

        Assert.IsType<WriteMessagesFailed>(await WriteAsync(app, Event(3)));
        Assert.Equal("ok", await (await app.RecoverAsync("a")).PersistAsync("two", "three"));
        Assert.IsType<WriteMessagesFailed>(await WriteAsync(app, Event(4)));

        static Persistent Event(long sequence) => new("event", sequence, "a", writerGuid: "writer");
    }

    [Fact]
    public async Task A_writer_whose_id_is_copied_for_each_write_continues_after_a_rejection()
    {
        await using var app = new App(_chain);
        await app.RecoverAsync("a");
        foreach (var (index, payload) in ((object[])["one", "two", Rejected, "four"]).Index())
            await WriteAsync(app, new Persistent(payload, index + 1, "a", writerGuid: new string('w', 9)));

        Assert.Equal(["one", "two", "four"], (await app.RecoverAsync("a")).Events);
    }

    [Fact]
    public async Task Unpaired_surrogates_in_names_are_refused()
    {
        await using var app = new App(_chain);

        Assert.Matches("^rejected.*D800", await (await app.RecoverAsync("a\ud800")).PersistAsync("event"));
        Assert.StartsWith("rejected", await (await app.RecoverAsync("a")).PersistAsync(new Tagged("event", ["\ud800"])));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_bad_id_or_snapshot_does_not_count_for_the_circuit_breakers()
    {
        await using var app = new App(_chain, """
            akka.persistence.journal.hotstuff.circuit-breaker.max-failures = 1
            akka.persistence.snapshot-store.hotstuff.circuit-breaker.max-failures = 1
            """);
        var bad = await app.RecoverAsync(new string('ä', 257));

        Assert.Equal("rejected: the persistence id has 514 bytes; the limit is 512", await bad.PersistAsync("event"));
        Assert.Contains("the limit is 512", await bad.RunAsync(actor => actor.SaveSnapshot("state")));
        Assert.Equal("ok", await bad.RunAsync(actor => actor.DeleteMessages(1)));
        Assert.Equal("ok", await bad.RunAsync(actor => actor.DeleteSnapshot(1)));
        Assert.False(await app.SaveAsync("a", 0, day: 1, new byte[64 << 20]));
        Assert.Equal("ok", await (await app.RecoverAsync("a")).PersistAsync("event"));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Oversized_data_gets_an_error_with_the_limit_and_the_actor_continues()
    {
        await using var app = new App(_chain);
        var entity = await app.RecoverAsync("a");

        Assert.Equal("rejected: a tag has 513 bytes; the limit is 512", await entity.PersistAsync(Rejected));
        Assert.Equal("ok", await entity.PersistAsync("one"));
        Assert.Matches("^rejected.* 8,388,608$", await entity.PersistAsync(new byte[8 << 20]));
        Assert.EndsWith("101 tags; the limit is 100", await entity.PersistAsync(WithTags(101)));
        Assert.Contains("the limit is 67,108,864", await entity.RunAsync(actor => actor.SaveSnapshot(new byte[64 << 20])));
        Assert.Equal("ok", await entity.PersistAsync("two"));
        Assert.EndsWith("the limit is 20,000", await entity.PersistAsync([.. Enumerable.Repeat<object>(WithTags(100), 200)]));
        Assert.Equal(["one", "two"], (await app.RecoverAsync("a")).Events);

        static Tagged WithTags(int count) => new("x", Enumerable.Range(0, count).Select(tag => $"{tag}"));
    }

    [Theory]
    [InlineData(2048, 300_000)]
    [InlineData(65_536, 17 << 20)]
    [Trait("Run", "long")]
    public async Task Long_events_and_snapshots_fit_the_chains_commands_and_leave_nothing_when_deleted(int maxCommandBytes, int length)
    {
        var (store, id, bytes) = (new EventStore(), new string('i', 512), new byte[length]);
        new Random(1).NextBytes(bytes);
        await using var app = new App(
            new InMemoryClient(store, new() { MaxCommandBytes = maxCommandBytes }), $"akka.persistence.hotstuff.space = {new string('s', 192)}");
        var entity = await app.RecoverAsync(id);
        await entity.PersistAsync("first");
        await entity.RunAsync(actor => actor.SaveSnapshot(bytes[..100_000]));
        await entity.RunAsync(actor => actor.SaveSnapshot(bytes));
        await entity.PersistAsync(bytes[..300_000], "last");

        var recovered = await app.RecoverAsync(id);

        Assert.True(bytes.AsSpan().SequenceEqual((byte[]?)recovered.Snapshot));
        Assert.Equal([bytes[..300_000], "last"], recovered.Events);
        await entity.RunAsync(actor => actor.DeleteMessages(3));
        await entity.RunAsync(actor => actor.DeleteSnapshot(1));
        var state = new System.Buffers.ArrayBufferWriter<byte>();
        store.Snapshot(state);
        Assert.InRange(state.WrittenCount, 0, 1800);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_write_with_the_most_entries_and_the_longest_names_fits_although_its_events_are_padded()
    {
        await using var app = new App(_chain, $"akka.persistence.hotstuff.space = {new string('s', 192)}");
        var id = new string('ä', 256);
        object[] events = [new Tagged("x", Enumerable.Range(0, 100).Select(tag => $"{tag}")), .. Enumerable.Repeat("x", 19_899)];

        Assert.Equal("ok", await (await app.RecoverAsync(id)).PersistAsync(events));
        Assert.Equal(Enumerable.Repeat("x", events.Length), (await app.RecoverAsync(id)).Events);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Commands_whose_results_time_out_are_repeated_and_take_effect_once()
    {
        await using var app = new App(_chain);
        var entity = await app.RecoverAsync("a");
        var calls = 0;
        _chain.After = operation => operation >= EventOperation.Append && ++calls % 2 == 1
            ? throw new HotStuffClientException(ClientFailure.TimedOut, "lost")
            : Task.CompletedTask;

        Assert.Equal("ok", await entity.PersistAsync("short"));
        Assert.Equal("ok", await entity.RunAsync(actor => actor.SaveSnapshot("state")));
        Assert.Equal("ok", await entity.PersistAsync(new byte[300_000]));

        Assert.Equal(8, calls);
        Assert.Equal(2, (await app.AllAsync(app.Queries.CurrentAllEvents(null))).Count);
    }

    [Fact]
    public async Task Delayed_copies_of_deletions_spare_later_events_and_snapshots()
    {
        await using var app = new App(_chain);
        var entity = await app.RecoverAsync("a");
        await entity.PersistAsync("old");
        await entity.RunAsync(actor => actor.SaveSnapshot("old"));
        await entity.RunAsync(actor => actor.DeleteMessages(long.MaxValue));
        await entity.RunAsync(actor => actor.DeleteSnapshots(SnapshotSelectionCriteria.Latest));
        var delayed = _chain.Requests.ToList();
        await entity.RunAsync(actor => actor.SaveSnapshot("new"));
        await entity.PersistAsync("new");

        foreach (var (_, command) in delayed)
            await _chain.SubmitAsync(command);

        Assert.True(await app.RecoverAsync("a") is { Snapshot: "new", Events: ["new"] });
    }

    [Fact]
    public async Task A_recovery_waits_for_the_write_in_flight_of_its_id_only()
    {
        await using var app = new App(_chain);
        var (entity, resume) = (await app.RecoverAsync("a"), new TaskCompletionSource());
        _chain.Before = operation => operation == EventOperation.Append ? resume.Task : Task.CompletedTask;
        _ = entity.PersistAsync("late");
        await Eventually.Holds(() => _chain.Count(EventOperation.Append) == 1);

        var firstReply = Akka.Persistence.Persistence.Instance.Apply(app.System).JournalFor("")
            .Ask<object>(asker => new ReplayMessages(1, 9, 9, "a", asker), Eventually.Deadline, CancellationToken.None);
        await app.RecoverAsync("b");
        resume.SetResult();

        Assert.Equal("late", Assert.IsType<ReplayedMessage>(await firstReply).Persistent.Payload);
    }

    [Fact]
    public async Task Thousands_of_events_are_packed_followed_replayed_and_deleted_in_bounded_steps()
    {
        await using var app = new App(_chain);
        var (entity, live) = (await app.RecoverAsync("a"), app.AllAsync(app.Queries.EventsByTag("t", null).Take(4500).Select(one => one.Event)));
        List<object> events = [.. Enumerable.Range(1, 4500).Select(i => $"event {i}")];
        await Eventually.Holds(() => _chain.Count(EventOperation.Growth) > 0);

        await entity.RunAsync(actor =>
        {
            events.ForEach(one => actor.Persist(new Tagged(one, ["t"]), _ => { }));
            actor.DeferAsync("ok", actor.Reply);
        });

        Assert.Equal(1, _chain.Count(EventOperation.Append));
        Assert.Equal(events, await live);
        Assert.Equal(events, (await app.RecoverAsync("a")).Events);
        Assert.Equal(events[^3..], await app.AllAsync(app.Queries.CurrentEventsByTag("t", Offset.FromEnd(3)).Select(one => one.Event)));
        await entity.RunAsync(actor => actor.DeleteMessages(4499));
        Assert.InRange(_chain.Count(EventOperation.Delete), 5, 21);
        Assert.Equal(["event 4500"], (await app.RecoverAsync("a")).Events);
    }

    [Fact]
    public async Task A_live_query_costs_nothing_for_other_ids_and_fails_when_its_grant_expires()
    {
        var clock = new ManualTime(DateTimeOffset.UtcNow);
        var chain = new InMemoryClient(new EventStore(), clock: clock);
        var tap = new Tap(chain.As("owner", rights: ClientRights.Read, expiry: clock.GetUtcNow().AddHours(1)));
        await using App writer = new(chain), reader = new(tap);
        var (live, other) = (reader.Follow(reader.Queries.EventsByPersistenceId("a", 0, 9)), await writer.RecoverAsync("b"));
        await Eventually.Holds(() => tap.Count(EventOperation.Growth) > 0);
        await other.PersistAsync("other", "other");
        await (await writer.RecoverAsync("a")).PersistAsync("mine");

        Assert.Equal("mine", (await live.ReadAsync().Soon()).Event);
        Assert.Equal(1, tap.Count(EventOperation.Page));
        clock.Advance(TimeSpan.FromHours(2));
        Assert.Contains("denied", (await Assert.ThrowsAnyAsync<Exception>(() => live.Completion.Soon())).Message);
    }

    [Fact]
    public async Task Snapshots_are_selected_by_time_beyond_the_first_list()
    {
        await using var app = new App(_chain);
        for (var day = 1; day <= 70; day++)
            await app.SaveAsync("a", day, day, $"day {day}");

        var recovered = await app.RecoverAsync("a", new Recovery(new SnapshotSelectionCriteria(long.MaxValue, DateTime.UnixEpoch.AddDays(3))));

        Assert.Equal("day 3", recovered.Snapshot);
    }

    [Fact]
    public async Task An_event_keeps_the_manifest_of_its_adapter()
    {
        await using var app = new App(_chain);
        var payloads = new Payloads(app.System);

        Assert.Equal((new Pair(1, 2), "v2"), payloads.Read(payloads.Write(new Pair(1, 2), "v2").Memory));
    }

    [Fact]
    public async Task Spaces_do_not_see_each_other()
    {
        await using App one = new(_chain), other = new(_chain, "akka.persistence.hotstuff.space = other");
        await (await one.RecoverAsync("a")).PersistAsync("event");

        Assert.Empty((await other.RecoverAsync("a")).Events);
        Assert.Empty(await other.AllAsync(other.Queries.CurrentPersistenceIds()));
    }

    [Fact]
    public async Task A_wrong_setup_is_named_in_the_error()
    {
        await using App unset = new(null), keyValue = new(new InMemoryClient(new KeyValueStore()));
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("app", akka => akka.WithHotStuffPersistence(@"no\such.json").AddHocon(App.Patient, HoconAddMode.Prepend));
        using var host = builder.Build();

        Assert.Contains("genesis-file is not set", (await Assert.ThrowsAnyAsync<Exception>(() => unset.RecoverAsync("a"))).Message);
        Assert.Contains("--machine events", (await Assert.ThrowsAnyAsync<Exception>(() => keyValue.RecoverAsync("a"))).Message);
        Assert.Equal(PersistenceHealthStatus.Unhealthy, await keyValue.HealthAsync());
        Assert.Contains(@"no\such.json", (await Assert.ThrowsAnyAsync<Exception>(() => host.RunAsync().Soon())).Message);
    }

    private static Task<object> WriteAsync(App app, Persistent one) => Akka.Persistence.Persistence.Instance.Apply(app.System).JournalFor("")
        .Ask<object>(asker => new WriteMessages([new AtomicWrite(one)], asker, 1), Eventually.Deadline, CancellationToken.None);
}
