using Akka;
using Akka.Configuration;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Query;
using Akka.Streams.Dsl;
using HotStuff.Client;
using HotStuff.StateMachine;
using HotStuff.TestKit;

namespace HotStuff.Persistence.Tests;

/// <summary>Runs one random script on this plugin and on Akka.Persistence.Sql with SQLite, and compares all that it observes.</summary>
[Trait("Run", "long")]
public sealed class SqlComparisonTests
{
    private const string Adapter = """
        event-adapters.split = "HotStuff.Persistence.Tests.Splitter, HotStuff.PublicApi.Tests"
        event-adapter-bindings { "HotStuff.Persistence.Tests.Pair, HotStuff.PublicApi.Tests" = split }
        """;

    private static readonly string[] Ids = ["a", "ab", "b/ü", "c"];
    private static readonly string[] Tags = ["red", "reddish", "blue"];

    [Fact]
    public async Task Writes_deletions_snapshots_and_all_queries_give_what_sql_gives()
    {
        using var folder = new TemporaryDirectory();
        var database = $"""
            connection-string = "Data Source={folder.File("events.db").Replace('\\', '/')};Pooling=false"
            provider-name = "SQLite.MS"
            """;
        await using var sql = new App(null, ConfigurationFactory.ParseString($$"""
            akka.persistence {
              journal.plugin = akka.persistence.journal.sql
              snapshot-store.plugin = akka.persistence.snapshot-store.sql
              snapshot-store.sql { {{database}} }
              query.journal.sql { {{database}}, refresh-interval = 100ms, journal-sequence-retrieval.query-delay = 100ms }
              journal.sql { {{database}}
                {{Adapter}} }
            }
            """).WithFallback(SqlPersistence.DefaultConfiguration));
        await using var ours = new App(new InMemoryClient(new RunTwice(() => new EventStore())), $"akka.persistence.journal.hotstuff {{ {Adapter} }}");
        // The first recovery creates the tables.
        await sql.RecoverAsync("none");

        var expected = await ObserveAsync(sql, sql.System.ReadJournalFor<SqlReadJournal>(SqlReadJournal.Identifier));
        var actual = await ObserveAsync(ours, ours.Queries);

        Assert.Equal(expected.Count, actual.Count);
        Assert.All(actual, (line, i) => Assert.Equal(expected[i], line));
    }

    private static async Task<List<string>> ObserveAsync<T>(App app, T queries)
        where T : IPersistenceIdsQuery, ICurrentPersistenceIdsQuery, IEventsByPersistenceIdQuery, ICurrentEventsByPersistenceIdQuery,
        IEventsByTagQuery, ICurrentEventsByTagQuery, IAllEventsQuery, ICurrentAllEventsQuery
    {
        var (random, seen, start) = (new Random(56), new List<string>(), Offset.NoOffset());
        var entities = await Task.WhenAll(Ids.Select(id => app.RecoverAsync(id)));

        // What a live query sees of deleted events depends on timing, so deletions come later.
        var liveIds = app.AllAsync(queries.PersistenceIds().Take(Ids.Length));
        var live = Task.WhenAll(
            ShowAsync(queries.AllEvents(start).Take(40)),
            ShowAsync(queries.EventsByTag("red", start).Take(10)),
            ShowByIdAsync(queries.EventsByPersistenceId("a", 2, 8)));
        for (var i = 0; i < 32; i++)
            await WriteAsync(entities[i % Ids.Length]);
        seen.AddRange([.. await live, .. (await liveIds).Order(), .. (await app.AllAsync(queries.CurrentPersistenceIds())).Order()]);

        for (var step = 0; step < 200; step++)
        {
            var (i, low, kind) = (random.Next(Ids.Length), random.Next(1, 15 + (step / 6)), random.Next(12));
            var (entity, high, state) = (entities[i], low + random.Next(15), $"state {step}");
            seen.Add($"{step} {kind}: " + await (kind switch
            {
                0 => entity.RunAsync(actor => actor.DeleteMessages(Math.Min(low, actor.LastSequenceNr))),
                1 or 2 => entity.RunAsync(actor => actor.SaveSnapshot(state)),
                3 => entity.RunAsync(actor => actor.DeleteSnapshot(high)),
                4 => entity.RunAsync(actor => actor.DeleteSnapshots(new SnapshotSelectionCriteria(low))),
                5 => RestartAsync(i, new Recovery(new SnapshotSelectionCriteria(high), high + 3, replayMax: low)),
                6 => ShowByIdAsync(queries.CurrentEventsByPersistenceId(Ids[i], low, high)),
                7 => ResumeAsync(queries.CurrentAllEvents),
                8 => ResumeAsync(offset => queries.CurrentEventsByTag(Tags[low % Tags.Length], offset)),
                _ => WriteAsync(entity),
            }));
        }

        return seen;

        async Task<string> WriteAsync(Entity entity)
        {
            var outcome = await entity.PersistAsync([.. Enumerable.Range(0, random.Next(1, 4)).Select(object (_) => random.Next(4) switch
            {
                0 => $"plain {random.Next()}",
                1 => new Pair(random.Next(), random.Next()),
                _ => new Tagged($"tagged {random.Next()}", random.GetItems(Tags, 2)),
            })]);
            Assert.Equal("ok", outcome);
            return outcome;
        }

        async Task<string> RestartAsync(int i, Recovery limited)
        {
            Entity[] both = [await app.RecoverAsync(Ids[i], limited), entities[i] = await app.RecoverAsync(Ids[i])];
            return string.Join("; ", both.Select(one => $"{one.Snapshot} [{string.Join(", ", one.Events)}] {one.Highest}"));
        }

        async Task<string> ResumeAsync(Func<Offset, Source<EventEnvelope, NotUsed>> query) => await app.AllAsync(query(start)) is [_, ..] all
            ? $"{Show(all)}; {await ShowAsync(query(all[all.Count / 2].Offset))}"
            : "none";

        // In these two queries, Akka.Persistence.Sql repeats the stored event instead of emitting the adapter's results.
        async Task<string> ShowByIdAsync(Source<EventEnvelope, NotUsed> source)
        {
            var halves = 0;
            return Show((await app.AllAsync(source)).ConvertAll(one => queries is SqlReadJournal && one.Event is Pair pair
                ? new EventEnvelope(one.Offset, one.PersistenceId, one.SequenceNr, halves++ % 2 == 0 ? pair.Left : pair.Right, 0, [])
                : one));
        }

        async Task<string> ShowAsync(Source<EventEnvelope, NotUsed> source) => Show(await app.AllAsync(source));

        static string Show(List<EventEnvelope> events) => string.Join(", ", events.Select(one => $"{one.PersistenceId} {one.SequenceNr} {one.Event}"));
    }
}

public sealed record Pair(int Left, int Right);

public sealed class Splitter : IEventAdapter
{
    public string Manifest(object evt) => "";

    public object ToJournal(object evt) => new Tagged(evt, ["blue"]);

    public IEventSequence FromJournal(object evt, string manifest) => EventSequence.Create($"{((Pair)evt).Left}", $"{((Pair)evt).Right}");
}
