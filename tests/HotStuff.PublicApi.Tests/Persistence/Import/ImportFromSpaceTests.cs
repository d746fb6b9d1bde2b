using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.Persistence.Tests;

/// <summary>Imports from another space, which needs no database.</summary>
[Trait("Run", "long")]
public sealed class ImportFromSpaceTests
{
    private const string Adapter = """
        event-adapters.version = "HotStuff.Persistence.Tests.Versioner, HotStuff.PublicApi.Tests"
        event-adapter-bindings { "System.Object" = version }
        """;

    private const string Settings = $$"""
        akka.persistence.journal.hotstuff { {{Adapter}} }
        old-journal { class = "HotStuff.Persistence.ChainJournal, HotStuff.Persistence", space = old, {{Adapter}} }
        old-queries { class = "HotStuff.Persistence.ReadJournalProvider, HotStuff.Persistence", write-plugin = old-journal }
        """;

    private readonly InMemoryClient _chain = new(new EventStore());

    [Fact]
    [Trait("Run", "long")]
    public async Task Adapters_get_their_manifests_and_change_no_event_twice()
    {
        await using var app = new App(_chain, Settings);
        await WriteAsync("first");

        await ImportAsync(app);

        Assert.Equal(["first, written, read as v2"], (await app.RecoverAsync("a")).Events);
    }

    [Fact]
    public async Task A_late_command_of_a_killed_import_does_not_stop_the_next_one()
    {
        var tap = new Tap(_chain) { Before = operation => operation == EventOperation.Import ? throw new IOException("killed") : Task.CompletedTask };
        await using var app = new App(tap, Settings);
        await WriteAsync("first");
        await Assert.ThrowsAsync<IOException>(() => ImportAsync(app));
        var late = tap.Requests.Single(request => request.Operation == EventOperation.Import).Bytes;
        await WriteAsync("second");
        tap.Before = operation => operation == EventOperation.Import ? _chain.ReadAsync(late) : Task.CompletedTask;

        Assert.Equal(2, (await ImportAsync(app)).Events);
    }

    [Fact]
    public async Task An_empty_source_is_an_error()
    {
        await using var app = new App(_chain, Settings);

        Assert.Contains("check its settings", (await Assert.ThrowsAsync<InvalidDataException>(() => ImportAsync(app))).Message);
    }

    private static Task<ImportResult> ImportAsync(App app) => StoppedCaller.Start(CallerKind.Scheduler, () => HotStuffImport.RunAsync(
        app.System, new ImportOptions { Journal = "old-journal", SnapshotStore = null, ReadJournal = "old-queries", PersistenceIds = [], Tags = [] })).Soon();

    private async Task WriteAsync(string one)
    {
        await using var old = new App(_chain, $"{Settings}\nakka.persistence.hotstuff.space = old");
        Assert.Equal("ok", await (await old.RecoverAsync("a")).PersistAsync(one));
    }
}

public sealed class Versioner : IEventAdapter
{
    public string Manifest(object evt) => "v2";

    public object ToJournal(object evt) => $"{evt}, written";

    public IEventSequence FromJournal(object evt, string manifest) => EventSequence.Single($"{evt}, read as {manifest}");
}
