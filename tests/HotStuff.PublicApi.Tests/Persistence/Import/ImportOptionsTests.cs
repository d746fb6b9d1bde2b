using Akka;
using Akka.Coordination;
using Akka.Persistence.Fsm;
using Akka.Streams.Dsl;
using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.Persistence.Tests;

/// <summary>Imports from another space, through a read journal whose envelopes have no tags.</summary>
[Trait("Run", "long")]
public sealed class ImportOptionsTests : IAsyncLifetime
{
    private readonly Tap _link = new(new InMemoryClient(new EventStore()));
    private readonly App _old;
    private readonly App _app;

    public ImportOptionsTests()
    {
        _old = new App(_link.Chain, "akka.persistence.hotstuff.space = old");
        _app = new App(_link, $$"""
            {{SettingsTests.Secret}}
            akka.persistence { journal-plugin-fallback.serializer = secret, snapshot-store-plugin-fallback.serializer = secret }
            old-journal { class = "HotStuff.Persistence.ChainJournal, HotStuff.Persistence", space = old }
            old-snapshots { class = "HotStuff.Persistence.ChainSnapshotStore, HotStuff.Persistence", space = old }
            old-queries { class = "HotStuff.Persistence.ReadJournalProvider, HotStuff.Persistence", write-plugin = old-journal }
            tagless.class = "HotStuff.Persistence.Tests.TaglessQueries, HotStuff.PublicApi.Tests"
            akka.persistence.journal.second { class = "HotStuff.Persistence.ChainJournal, HotStuff.Persistence", space = second }
            akka.persistence.snapshot-store.second { class = "HotStuff.Persistence.ChainSnapshotStore, HotStuff.Persistence", space = second }
            """);
    }

    public async Task InitializeAsync() =>
        await (await _old.RecoverAsync("a")).PersistAsync(new Tagged("1", ["red", "blue"]), new Tagged("2", ["red"]), new Pair(1, 2));

    public Task DisposeAsync() => Task.WhenAll(_app.DisposeAsync().AsTask(), _old.DisposeAsync().AsTask());

    [Fact]
    public async Task Named_tags_and_those_of_projections_come_from_their_own_queries()
    {
        var result = await ImportAsync(["blue"], [new("red", Offset.Sequence(3)), new("unused", Offset.NoOffset())]);

        Assert.Equal(["blue red", "red", ""], await _app.AllAsync(_app.Queries.CurrentAllEvents(null).Select(one => string.Join(' ', one.Tags))));
        Assert.Equal(2, result.TaggedEvents);
        Assert.Equal([Offset.Sequence(3), Offset.Sequence(0)], result.Offsets.Select(one => one.Offset));
    }

    [Theory]
    [InlineData("Blue", "red", 1, "no event tagged \"Blue\"")]
    [InlineData("blue", "Red", 1, "no event tagged \"Red\"")]
    [InlineData("blue", "red", 4, "offset 4 for red is beyond.*pass 2$")]
    public async Task A_wrong_tag_or_offset_is_refused_before_anything_is_copied(string tag, string projection, long offset, string reason)
    {
        var failure = await Assert.ThrowsAsync<InvalidDataException>(() => ImportAsync([tag], [new(projection, Offset.Sequence(offset))]));

        Assert.Matches(reason, failure.Message);
        Assert.Equal(0, _link.Count(EventOperation.Import));
    }

    [Theory]
    [InlineData(" b")]
    [InlineData("\"b\"")]
    [InlineData("")]
    public async Task An_id_that_the_source_does_not_know_is_refused_before_anything_is_written(string damaged)
    {
        await _old.SaveAsync("b", 0, day: 1, "state");

        var failure = await Assert.ThrowsAsync<InvalidDataException>(() => ImportAsync([], [], ids: ["a", damaged]));

        Assert.Contains($"persistence id \"{damaged}\"", failure.Message);
        Assert.DoesNotContain(_link.Requests, one => one.Operation >= EventOperation.Append);
    }

    [Fact]
    public async Task An_empty_list_of_ids_does_not_lose_an_actor_that_has_only_snapshots()
    {
        await _old.SaveAsync("b", 0, day: 1, "state");

        Assert.Contains("only snapshots", (await Assert.ThrowsAsync<InvalidDataException>(() => ImportAsync([], [], ids: []))).Message);
    }

    [Fact]
    public async Task A_tag_whose_query_has_another_order_is_an_error() =>
        Assert.Contains("another order", (await Assert.ThrowsAsync<InvalidDataException>(() => ImportAsync(["reversed"], []))).Message);

    [Fact]
    public async Task The_serializer_of_Akkas_fallback_section_covers_imported_events()
    {
        await ImportAsync([], []);

        Assert.False(IsReadable(EventOperation.Import));
        Assert.Equal(["1", "2", new Pair(1, 2)], (await _app.RecoverAsync("a")).Events);
    }

    [Fact]
    public async Task The_serializer_covers_the_data_in_Akkas_own_snapshots_whether_imported_or_saved()
    {
        var deliveries = new AtLeastOnceDeliverySnapshot(300, [new(7, _old.Journal.Path, new Pair(1, 2)), new(200, _old.Journal.Path, "text")]);
        var state = new PersistentFSM.PersistentFSMSnapshot<Pair>("open", new Pair(3, 4), TimeSpan.FromSeconds(5));
        Assert.True(await _old.SaveAsync("a", 3, day: 1, deliveries) && await _old.SaveAsync("b", 0, day: 1, state));

        await ImportAsync([], []);
        Assert.True(await _app.SaveAsync("c", 0, day: 1, state));

        Assert.False(IsReadable(EventOperation.ReplaceSnapshot));
        Assert.Equal(deliveries, (await _app.RecoverAsync("a")).Snapshot);
        foreach (var id in (string[])["b", "c"])
        {
            Assert.True((await _app.RecoverAsync(id)).Snapshot
                is PersistentFSM.PersistentFSMSnapshot<Pair> { StateIdentifier: "open", Data: Pair(3, 4), Timeout.TotalSeconds: 5 });
        }
    }

    [Fact]
    public async Task A_second_journal_is_imported_into_plugins_of_its_own()
    {
        await using var second = new App(_link, $"{SettingsTests.Secret}\nakka.persistence.hotstuff.space = second");
        await (await _app.RecoverAsync("other")).PersistAsync("of the first journal");
        await _old.SaveAsync("a", 2, day: 1, "state");

        await ImportAsync([], [], target: "second");

        Assert.True(await second.RecoverAsync("a") is { Snapshot: "state", Events: [Pair(1, 2)] });
        await Assert.ThrowsAsync<ArgumentException>(() => ImportAsync([], [], target: "inmem"));
    }

    [Theory]
    [InlineData("Acquire")]
    [InlineData("Import")]
    [InlineData("ReplaceSnapshot")]
    public async Task No_application_runs_until_an_interrupted_import_has_finished(string fatal)
    {
        await _old.SaveAsync("a", 2, day: 1, "state");
        var early = await _app.RecoverAsync("early");
        _link.Interrupt(Enum.Parse<EventOperation>(fatal), () => throw new IOException("killed"));
        await Assert.ThrowsAnyAsync<Exception>(() => ImportAsync([], []));

        string[] outcomes =
        [
            (await Assert.ThrowsAsync<StoreException>(() => _app.RecoverAsync("a"))).Message,
            (await Assert.ThrowsAsync<StoreException>(() => _app.AllAsync(_app.Queries.AllEvents(null)))).Message,
            $"{await _app.Journal.Ask<object>(asker => new ReplayMessages(1, 9, 9, "a", asker), Eventually.Deadline, default)}",
            await early.RunAsync(actor => actor.SaveSnapshot("state")),
            await early.RunAsync(actor => actor.DeleteSnapshot(0)),
            await early.RunAsync(actor => actor.DeleteMessages(long.MaxValue)),
            await early.PersistAsync("event"),
        ];
        Assert.All(outcomes, outcome => Assert.Contains("has not finished", outcome));
        Assert.Equal(PersistenceHealthStatus.Unhealthy, await _app.HealthAsync());

        await ImportAsync([], []);
        // A delayed copy of the mark has no effect.
        await _link.Chain.SubmitAsync(_link.Requests.Single(one => one.Operation == EventOperation.Acquire).Bytes);
        Assert.True(await _app.RecoverAsync("a") is { Snapshot: "state", Events: [Pair(1, 2)] });
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_mistaken_import_does_not_stop_the_application_of_its_target(int deleted)
    {
        var entity = await _app.RecoverAsync("mine");
        await entity.PersistAsync("event");
        await entity.RunAsync(actor => actor.DeleteMessages(deleted));

        await Assert.ThrowsAsync<InvalidDataException>(() => ImportAsync([], []));

        await using var restarted = new App(_link, SettingsTests.Secret);
        Assert.Equal(1, (await restarted.RecoverAsync("mine")).Highest);
    }

    [Theory]
    [InlineData("mine")]
    [InlineData("a")]
    [InlineData("b")]
    public async Task A_mistaken_import_leaves_an_application_with_only_snapshots_alone(string id)
    {
        await _app.SaveAsync(id, 0, day: 1, "state");

        await Assert.ThrowsAsync<InvalidDataException>(() => ImportAsync([], []));

        await using var restarted = new App(_link, SettingsTests.Secret);
        Assert.True(await restarted.RecoverAsync(id) is { Snapshot: "state", Highest: 0 });
        Assert.Equal(0, _link.Count(EventOperation.Import));
    }

    [Fact]
    public async Task No_lease_of_an_application_counts_as_an_import()
    {
        Assert.True(await LeaseNamed("hotstuff-import").Acquire());

        Assert.Empty((await _app.RecoverAsync("a")).Events);
        Assert.Contains("reserved", $"{Assert.ThrowsAny<Exception>(() => LeaseNamed(ImportMark.Name))}");

        Lease LeaseNamed(string name) => LeaseProvider.Get(_app.System).GetLease(name, HotStuffPersistence.Lease.ConfigPath, "me");
    }

    [Fact]
    public async Task An_open_query_delivers_nothing_of_an_unfinished_import()
    {
        var opened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _link.Interrupt(EventOperation.Lease, () => Task.FromResult(opened.TrySetResult()));
        var first = _app.AllAsync(_app.Queries.AllEvents(null).Take(1));
        await opened.Task.Soon();

        _link.Interrupt(EventOperation.Import, () => throw new IOException("killed"));
        await Assert.ThrowsAsync<IOException>(() => ImportAsync([], []));

        await Assert.ThrowsAsync<StoreException>(() => first);
    }

    [Fact]
    public async Task An_actor_that_recovered_before_the_import_changes_nothing_until_it_restarts()
    {
        await _old.SaveAsync("b", 0, day: 1, "state");
        var (a, b) = (await _app.RecoverAsync("a"), await _app.RecoverAsync("b"));

        await ImportAsync([], []);

        string[] outcomes =
        [
            await a.RunAsync(actor => actor.DeleteMessages(long.MaxValue)),
            await b.RunAsync(actor => actor.SaveSnapshot("empty")),
            await b.RunAsync(actor => actor.DeleteSnapshot(0)),
            await b.PersistAsync("event"),
        ];
        Assert.All(outcomes, outcome => Assert.Contains("restart the actor", outcome));
        b = await _app.RecoverAsync("b");
        Assert.Equal("state", b.Snapshot);
        Assert.Equal("ok", await b.PersistAsync("event"));
    }

    [Fact]
    public async Task Deleted_events_need_a_snapshot_or_consent()
    {
        var (a, b) = (await _old.RecoverAsync("a"), await _old.RecoverAsync("b"));
        await _old.SaveAsync("a", 1, day: 1, "too old");
        await a.RunAsync(actor => actor.DeleteMessages(2));
        await b.PersistAsync("event");
        await b.RunAsync(actor => actor.DeleteMessages(1));

        var failure = await Assert.ThrowsAsync<InvalidDataException>(() => ImportAsync([], []));

        Assert.Contains("of \"a\" (2 to 2), \"b\" (1 to 1).", failure.Message);
        await Assert.ThrowsAsync<StoreException>(() => _app.RecoverAsync("a"));
        await _old.SaveAsync("a", 2, day: 1, "state");
        Assert.Equal(2, (await ImportAsync([], [], allowed: "b")).Snapshots);
    }

    private bool IsReadable(EventOperation operation) => _link.Requests.Any(one => one.Operation == operation && one.Bytes.Span.IndexOf("Left"u8) >= 0);

    private async Task<ImportResult> ImportAsync(
        string[] tags, ProjectionOffset[] offsets, string target = "hotstuff", string? allowed = null, string[]? ids = null) =>
        await HotStuffImport.RunAsync(_app.System, new ImportOptions
        {
            Journal = "old-journal",
            SnapshotStore = "old-snapshots",
            ReadJournal = "tagless",
            PersistenceIds = ids ?? [.. await _old.AllAsync(_old.Queries.CurrentPersistenceIds())],
            Tags = tags,
            AllowMissingSnapshot = id => id == allowed,
            Offsets = offsets,
            TargetJournal = $"akka.persistence.journal.{target}",
            TargetSnapshotStore = $"akka.persistence.snapshot-store.{target}",
        }).Soon();
}

/// <summary>Like the read journals of MongoDB and of the older SQL plugins, it reports no tags in the query of all events.</summary>
public sealed class TaglessQueries(ExtendedActorSystem system) : IReadJournalProvider, ICurrentAllEventsQuery, ICurrentEventsByTagQuery
{
    private HotStuffReadJournal Real => system.ReadJournalFor<HotStuffReadJournal>("old-queries");

    public IReadJournal GetReadJournal() => this;

    public Source<EventEnvelope, NotUsed> CurrentAllEvents(Offset offset) =>
        Real.CurrentAllEvents(offset).Select(one => new EventEnvelope(one.Offset, one.PersistenceId, one.SequenceNr, one.Event, one.Timestamp, []));

    public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset offset) =>
        tag == "reversed" ? CurrentAllEvents(offset).Grouped(10).SelectMany(all => all.Reverse()) : Real.CurrentEventsByTag(tag, offset);
}
