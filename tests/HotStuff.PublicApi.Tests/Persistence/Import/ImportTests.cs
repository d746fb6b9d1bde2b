using System.Text;
using Akka.Configuration;
using Akka.Persistence.Sql;
using Akka.Serialization;
using HotStuff.Client;
using HotStuff.StateMachine;
using Microsoft.Data.Sqlite;
using Sharding;

namespace HotStuff.Persistence.Tests;

/// <summary>Imports from Akka.Persistence.Sql on SQLite.</summary>
[Trait("Run", "long")]
public sealed class ImportTests : IAsyncLifetime
{
    private const string Adapter = """
        event-adapters.split = "HotStuff.Persistence.Tests.Splitter, HotStuff.PublicApi.Tests"
        event-adapter-bindings { "HotStuff.Persistence.Tests.Pair, HotStuff.PublicApi.Tests" = split }
        """;

    private const string OnSql = $$"""akka.persistence { journal.plugin = {{Database.Journal}}, snapshot-store.plugin = {{Database.SnapshotStore}} }""";

    private static readonly string[] Ids = ["a", "b/ü", "emptied", "only snapshots", "unused"];

    private readonly TemporaryDirectory _folder = new();
    private readonly Tap _chain = new(new InMemoryClient(new EventStore()));
    private readonly List<App> _apps = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var app in _apps)
            await app.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Recoveries_queries_and_offsets_are_the_same_after_an_import_and_after_moving_out_again()
    {
        var (sql, app) = (await FillAsync(), Start());
        // Among them are offsets of deleted events, and of events without the tag.
        ProjectionOffset[] offsets = [new(null, Offset.NoOffset()), new(null, Offset.Sequence(7)), new("red", Offset.Sequence(1)), new("red", Offset.Sequence(3)), new("none", Offset.NoOffset())];
        var progress = new List<string>();
        // The translated offsets must belong to the chain's current history.
        _chain.History = 70_000;

        var result = await ImportAsync(app, offsets: offsets, progress: one => progress.Add($"{one}"));

        Assert.Equal((4, 5, 4), (result.PersistenceIds, result.Events, result.Snapshots));
        Assert.Contains("comparing events: 5 of 5", progress);
        Assert.Equal(await RecoveriesAsync(sql), await RecoveriesAsync(app));
        Assert.Equal("older", (await app.RecoverAsync("a", new Recovery(new SnapshotSelectionCriteria(1)))).Snapshot);
        foreach (var (old, translated) in offsets.Zip(result.Offsets))
            Assert.Equal(await QueryAsync(sql, Database.ReadJournal, old), await QueryAsync(app, HotStuffReadJournal.Identifier, translated));

        await MoveOut.RunAsync(Start(file: "new.db", adapter: "").System, Database.Journal, Database.SnapshotStore).Soon();
        var back = Start(OnSql, "new.db");
        Assert.Equal(await RecoveriesAsync(sql), await RecoveriesAsync(back));
        Assert.Equal(await QueryAsync(sql, Database.ReadJournal, offsets[0], withTime: false), await QueryAsync(back, Database.ReadJournal, offsets[0], withTime: false));

        foreach (var id in Ids)
            Assert.Equal("ok", await (await app.RecoverAsync(id)).PersistAsync("next"));
        Assert.Contains("the source has no more", await FailureAsync(app));
    }

    [Theory]
    [InlineData(false, "no persistence ids were given")]
    [InlineData(true, "offset 7, but the known ids have written only 6")]
    public async Task Signs_of_an_unlisted_id_fail_the_import_until_the_ids_are_confirmed(bool leavesGap, string reason)
    {
        var (sql, app) = (await FillAsync(), Start());
        if (!leavesGap)
            Execute("DELETE FROM journal WHERE ordering > 4");
        var options = new ImportOptions
        {
            Journal = Database.Journal,
            SnapshotStore = Database.SnapshotStore,
            ReadJournal = Database.ReadJournal,
            PersistenceIds = leavesGap ? ["a"] : [],
            Tags = [],
        };

        Assert.Contains(reason, (await Assert.ThrowsAsync<InvalidDataException>(() => HotStuffImport.RunAsync(app.System, options).Soon())).Message);

        await ConfirmAsync().Soon();
        await ImportAsync(app);
        Assert.Equal(await RecoveriesAsync(sql), await RecoveriesAsync(app));

        Task<ImportResult> ConfirmAsync() => HotStuffImport.RunAsync(app.System, new ImportOptions
        {
            Journal = Database.Journal,
            SnapshotStore = Database.SnapshotStore,
            ReadJournal = Database.ReadJournal,
            PersistenceIds = [],
            PersistenceIdsAreComplete = true,
            Tags = [],
        });
    }

    [Fact]
    public async Task Named_tags_are_right_although_the_envelopes_split_them()
    {
        var (sql, app) = (Start(OnSql), Start());
        await (await sql.RecoverAsync("a")).PersistAsync(new Tagged("joined", ["x;y"]), new Tagged("single", ["x"]));

        await ImportAsync(app, offsets: [new("x;y", Offset.Sequence(2)), new("x", Offset.Sequence(2))]);

        Assert.Equal("joined", Assert.Single(await app.AllAsync(app.Queries.CurrentEventsByTag("x;y", null))).Event);
        Assert.Equal("single", Assert.Single(await app.AllAsync(app.Queries.CurrentEventsByTag("x", null))).Event);
    }

    [Fact]
    public async Task An_import_resumes_among_events_highest_numbers_and_snapshots_and_stores_nothing_twice()
    {
        var (sql, app) = (await FillAsync(), Start());
        await (await sql.RecoverAsync("a")).PersistAsync(new string('x', 300_000));
        foreach (var fatal in new[] { EventOperation.Import, EventOperation.Upload, EventOperation.ImportHighest })
        {
            _chain.After = operation => operation == fatal ? throw new IOException("killed") : Task.CompletedTask;
            await Assert.ThrowsAsync<IOException>(() => ImportAsync(app, snapshots: null));
        }

        _chain.After = _ => Task.CompletedTask;
        await ImportAsync(app);
        await (await app.RecoverAsync("a")).RunAsync(actor => actor.DeleteSnapshot(1));
        await ImportAsync(app);

        Assert.Equal((2, 5), (_chain.Count(EventOperation.Import), _chain.Count(EventOperation.ReplaceSnapshot)));
        Assert.Equal(await RecoveriesAsync(sql), await RecoveriesAsync(app));
    }

    [Theory]
    [InlineData("UPDATE journal SET message = x'00' WHERE ordering = 3", "number 2 of \"a\", and the chain has other content")]
    [InlineData("UPDATE journal SET created = 1", "another timestamp")]
    [InlineData("UPDATE journal SET writer_uuid = 'second' WHERE ordering = 6", "the recoveries differ")]
    [InlineData("DELETE FROM tags", "other tags")]
    [InlineData("UPDATE journal SET sequence_number = 9 WHERE persistence_id = 'emptied'", "highest sequence numbers of \"emptied\"")]
    [InlineData("UPDATE snapshot SET snapshot = x'00'", "the snapshots differ")]
    public async Task The_comparison_finds_a_change_after_the_copy(string change, string expected)
    {
        await FillAsync();

        Assert.Contains(expected, await FailureAsync(Start(), progress =>
        {
            if (progress is { Step: "comparing events", Done: 0 })
                Execute(change);
        }));
    }

    [Fact]
    public async Task Without_a_read_journal_and_with_snapshots_in_files_all_recoveries_are_the_same()
    {
        const string Files = "akka.persistence.snapshot-store.local";
        var folder = $"{Files}.dir = {HoconPath.Quote(_folder.File("snapshots"))}";
        var (old, app) = (await FillAsync($"{folder}\nakka.persistence.snapshot-store.plugin = {Files}"), Start(folder));
        // More than a page of deleted events, and more than a page after them.
        var entity = await old.RecoverAsync("unused");
        await entity.PersistAsync([.. Enumerable.Range(0, 1200).Select(number => $"{number}")]);
        await entity.RunAsync(actor => actor.DeleteMessages(600));

        await ImportAsync(app, Files, queries: null);

        Assert.Equal(await RecoveriesAsync(old), await RecoveriesAsync(app));
    }

    [Fact]
    public async Task Bytes_are_copied_unread_unless_the_chain_has_a_serializer_of_its_own()
    {
        var sql = await FillAsync();
        var encrypting = Start("""
            akka.actor.serializers.salted = "HotStuff.Persistence.Tests.SaltedSerializer, HotStuff.PublicApi.Tests"
            akka.persistence { hotstuff.space = other, journal.hotstuff.serializer = salted, snapshot-store.hotstuff.serializer = salted }
            """);
        await (await sql.RecoverAsync("b/ü")).RunAsync(actor => actor.SaveSnapshot(new Pair(3, 4)));

        await ImportAsync(encrypting);
        Assert.Equal(await RecoveriesAsync(sql), await RecoveriesAsync(encrypting));
        Assert.False(WasSent("Left"));

        Execute("UPDATE journal SET message = CAST('not JSON' AS BLOB)");
        await ImportAsync(Start());
        Assert.True(WasSent("not JSON") && WasSent("Left"));

        bool WasSent(string text) => _chain.Requests.Any(request => request.Bytes.Span.IndexOf(Encoding.UTF8.GetBytes(text)) >= 0);
    }

    [Fact]
    public async Task Errors_name_the_plugin_the_format_or_the_event()
    {
        await FillAsync();
        var app = Start();
        ((InMemoryClient)_chain.Chain).TypedFormat = 2;

        Assert.Contains("\"typo\"", (await Assert.ThrowsAsync<ArgumentException>(() => ImportAsync(app, "typo"))).Message);
        Assert.Contains("--typed-format 3", (await Assert.ThrowsAsync<InvalidOperationException>(() => ImportAsync(app))).Message);
        ((InMemoryClient)_chain.Chain).TypedFormat = Latest.Format;
        Execute("UPDATE journal SET sequence_number = 9 WHERE ordering = 3");
        Assert.Contains("number 3 of \"a\" after number 9", await FailureAsync(app));
        Execute($"UPDATE tags SET tag = '{new string('t', 513)}' WHERE tag = 'blue'");
        Assert.Contains("number 1 of \"b/ü\" cannot be stored: a tag has 513 bytes", await FailureAsync(app));
    }

    private Task<ImportResult> ImportAsync(
        App app, string? snapshots = Database.SnapshotStore, string? queries = Database.ReadJournal, ProjectionOffset[]? offsets = null, Action<ImportProgress>? progress = null) =>
        HotStuffImport.RunAsync(app.System, new ImportOptions
        {
            Journal = Database.Journal,
            SnapshotStore = snapshots,
            ReadJournal = queries,
            PersistenceIds = queries is null ? Ids
                : snapshots is null ? ["emptied"]
                : new Database(Connection("old.db"), IsSqlite: true).PersistenceIds(),
            Tags = [],
            AllowMissingSnapshot = id => id == "unused",
            Offsets = offsets ?? [],
            Progress = progress,
        }).Soon();

    private async Task<string> FailureAsync(App app, Action<ImportProgress>? progress = null) =>
        (await Assert.ThrowsAsync<InvalidDataException>(() => ImportAsync(app, progress: progress))).Message;

    private static Task<string[]> RecoveriesAsync(App app) => Task.WhenAll(Ids.Select(async id =>
    {
        var entity = await app.RecoverAsync(id);
        return $"{entity.Snapshot} [{string.Join(", ", entity.Events)}] {entity.Highest}";
    }));

    private static async Task<List<string>> QueryAsync(App app, string plugin, ProjectionOffset from, bool withTime = true) => (await app.AllAsync(from.Tag is null
            ? app.System.ReadJournalFor<ICurrentAllEventsQuery>(plugin).CurrentAllEvents(from.Offset)
            : app.System.ReadJournalFor<ICurrentEventsByTagQuery>(plugin).CurrentEventsByTag(from.Tag, from.Offset)))
        .ConvertAll(one => $"{one.PersistenceId} {one.SequenceNr} {one.Event} {(withTime ? one.Timestamp : 0)} {string.Join('+', one.Tags.Order())}");

    private async Task<App> FillAsync(string settings = "")
    {
        var sql = Start($"{OnSql}\n{settings}");
        var (a, b, emptied) = (await sql.RecoverAsync(Ids[0]), await sql.RecoverAsync(Ids[1]), await sql.RecoverAsync(Ids[2]));
        string[] outcomes =
        [
            await a.PersistAsync(new Tagged("deleted", ["red"])),
            await a.RunAsync(actor => actor.SaveSnapshot("older")),
            await b.PersistAsync(new Pair(1, 2)),
            await a.PersistAsync(new Tagged("two tags", ["red", "green"])),
            await a.RunAsync(actor => actor.SaveSnapshot("newer")),
            await emptied.PersistAsync("deleted"),
            await emptied.RunAsync(actor => actor.SaveSnapshot("all that is left")),
            await b.PersistAsync("plain"),
            await a.PersistAsync(new Tagged("third", ["red"]), "fourth"),
            await a.RunAsync(actor => actor.DeleteMessages(1)),
            await emptied.RunAsync(actor => actor.DeleteMessages(1)),
            await (await sql.RecoverAsync(Ids[3])).RunAsync(actor => actor.SaveSnapshot("state")),
        ];
        Assert.All(outcomes, outcome => Assert.Equal("ok", outcome));
        return sql;
    }

    private App Start(string settings = "", string file = "old.db", string adapter = Adapter)
    {
        var database = $"connection-string = \"{Connection(file)}\", provider-name = SQLite.MS";
        _apps.Add(new App(_chain, ConfigurationFactory.ParseString(settings).WithFallback($$"""
            akka.persistence {
              snapshot-store.sql { {{database}} }
              query.journal.sql {
                {{database}}, refresh-interval = 20ms, query-throttle-timeout = 2m
                journal-sequence-retrieval { query-delay = 30ms, max-tries = 1, ask-timeout = 2m }
              }
              journal.hotstuff { {{adapter}} }
              journal.sql { {{database}}
                {{adapter}} }
            }
            """).WithFallback(SqlPersistence.DefaultConfiguration)));
        return _apps[^1];
    }

    private string Connection(string file) => $"Data Source={_folder.File(file).Replace('\\', '/')};Pooling=false";

    private void Execute(string statement)
    {
        using var connection = new SqliteConnection(Connection("old.db"));
        connection.Open();
        using var command = new SqliteCommand(statement, connection);
        Assert.NotEqual(0, command.ExecuteNonQuery());
    }
}

/// <summary>Like an encrypting serializer, it hides the JSON, and never gives the same bytes twice.</summary>
public sealed class SaltedSerializer(ExtendedActorSystem owner) : Serializer(owner)
{
    private readonly NewtonSoftJsonSerializer _json = new(owner);

    public override int Identifier => 7001;

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj) => [.. Guid.NewGuid().ToByteArray(), .. _json.ToBinary(obj).Select(one => (byte)~one)];

    public override object FromBinary(byte[] bytes, Type type) => _json.FromBinary([.. bytes.Skip(16).Select(one => (byte)~one)], type);
}
