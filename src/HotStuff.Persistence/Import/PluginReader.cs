using Akka;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace HotStuff.Persistence;

/// <summary>An event or snapshot. Its value is <see cref="Serialized"/>, unless the plugin has an encoding of its own.</summary>
internal sealed record StoredItem(string Id, long Sequence, long Ticks, object Value, string Manifest, string[] Tags)
{
    /// <summary>The number of an event's offset in a query, or else 0.</summary>
    public long Position { get; init; }

    public override string ToString() => $"number {Sequence} of \"{Id}\"";
}

/// <summary>Reads one side of an import through the plugins of a <see cref="RawSystem"/>, in pages.</summary>
internal sealed class PluginReader(
    ActorSystem system, string journalId, string? snapshotStoreId, string? readJournalId, CancellationToken cancellation)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private const int PageEvents = 500;

    private readonly PersistenceExtension _plugins = Akka.Persistence.Persistence.Instance.Apply(system);

    public bool ListsAllIds => Queries is HotStuffReadJournal;

    private IReadJournal? Queries => readJournalId is null ? null : system.ReadJournalFor<IReadJournal>(readJournalId);

    /// <summary>A plugin that fails to start never responds, so wait only as long as an actor would.</summary>
    public async Task StartAsync()
    {
        const string AnyId = "hotstuff-import";
        var timeout = system.Settings.Config.GetTimeSpan("akka.persistence.journal-plugin-fallback.recovery-event-timeout");
        var (journal, snapshots) = (HighestAsync(AnyId), SnapshotsAsync(AnyId).AnyAsync(cancellation).AsTask());
        try
        {
            await Task.WhenAll(journal, snapshots).WaitAsync(timeout, cancellation);
        }
        catch (TimeoutException silence)
        {
            var plugin = journal.IsCompleted ? snapshotStoreId : journalId;
            throw new TimeoutException($"{plugin} did not respond within {timeout}; check its settings and Akka's log", silence);
        }
    }

    public IAsyncEnumerable<string> IdsAsync() =>
        Queries is ICurrentPersistenceIdsQuery ids ? RunAsync(ids.CurrentPersistenceIds()) : AsyncEnumerable.Empty<string>();

    /// <summary>The events after an offset, in the order in which a projection gets them.</summary>
    public IAsyncEnumerable<StoredItem> QueryAsync(string? tag, Offset offset) => RunAsync(Query(tag, offset).Select(ItemOf));

    public ValueTask<bool> HasEventAsync(string? tag, Offset after) => RunAsync(Query(tag, after).Take(1)).AnyAsync(cancellation);

    public async Task<Offset?> LastOffsetAsync(string? tag) =>
        (await RunAsync(Query(tag, Offset.NoOffset())).LastOrDefaultAsync(cancellation))?.Offset;

    public IAsyncEnumerable<StoredItem> AllAsync() => QueryAsync(tag: null, Offset.NoOffset());

    public async Task<long> OffsetOfAsync(StoredItem item)
    {
        var query = ((ICurrentEventsByPersistenceIdQuery)Queries!).CurrentEventsByPersistenceId(item.Id, item.Sequence, item.Sequence);
        return await RunAsync(query).FirstOrDefaultAsync(cancellation) is { Offset: Sequence offset }
            ? offset.Value
            : throw new InvalidDataException($"a projection would continue with {item}, which {readJournalId} lacks");
    }

    /// <summary>The events that a recovery without a snapshot gets. They have no tags.</summary>
    public async IAsyncEnumerable<StoredItem> ReplayAsync(string id)
    {
        for (var (done, highest) = (0L, 1L); done < highest;)
        {
            var page = await ReplayAsync(id, done + 1, done + PageEvents);
            (done, highest) = (done + PageEvents, page.Highest);
            // Only an open range gets past deleted events in one request, but journals read ahead in it.
            if (page.Events.Count == 0 && done < highest)
                done = (await ReplayAsync(id, done + 1, highest)).Events is [var next, ..] ? next.Sequence - 1 : highest;
            foreach (var one in page.Events)
                yield return one;
        }
    }

    public async Task<long> HighestAsync(string id) => (await ReplayAsync(id, 1, 0)).Highest;

    /// <summary>Newest first.</summary>
    public async IAsyncEnumerable<StoredItem> SnapshotsAsync(string id)
    {
        for (var max = long.MaxValue; snapshotStoreId is not null && max >= 0;)
        {
            var load = new LoadSnapshot(id, new SnapshotSelectionCriteria(max), max);
            var response = await _plugins.SnapshotStoreFor(snapshotStoreId).Ask(load, Timeout, cancellation);
            if (response is LoadSnapshotFailed failed)
                throw Failure(snapshotStoreId, id, failed.Cause);
            if (((LoadSnapshotResult)response).Snapshot is not { Metadata: var metadata } found || metadata.SequenceNr > max)
                break;
            yield return new StoredItem(id, metadata.SequenceNr, metadata.Timestamp.Ticks, found.Snapshot, "", []);
            max = metadata.SequenceNr - 1;
        }
    }

    private static InvalidOperationException Failure(string plugin, string id, Exception cause) =>
        new($"{plugin} could not read \"{id}\": {cause.Message}", cause);

    private static StoredItem ItemOf(EventEnvelope one)
    {
        var (value, manifest) = one.Event as RawEvent ?? new RawEvent(one.Event, "");
        string[] tags = [.. (one.Tags ?? []).Order(StringComparer.Ordinal)];
        return new StoredItem(one.PersistenceId, one.SequenceNr, one.Timestamp, value, manifest, tags)
        {
            Position = (one.Offset as Sequence)?.Value ?? 0,
        };
    }

    private Source<EventEnvelope, NotUsed> Query(string? tag, Offset offset) => (tag is null
            ? (Queries as ICurrentAllEventsQuery)?.CurrentAllEvents(offset)
            : (Queries as ICurrentEventsByTagQuery)?.CurrentEventsByTag(tag, offset))
        ?? throw new ArgumentException($"{readJournalId} lacks the query {(tag is null ? "CurrentAllEvents" : "CurrentEventsByTag")}");

    // Leaving the stream costs a switch of threads, which a group shares.
    private async IAsyncEnumerable<T> RunAsync<T>(Source<T, NotUsed> source)
    {
        var (stop, groups) = source.Grouped(100).ViaMaterialized(KillSwitches.Single<IEnumerable<T>>(), Keep.Right)
            .ToMaterialized(Sink.Queue<IEnumerable<T>>(), Keep.Both).Run(system.Materializer());
        try
        {
            while (await groups.PullAsync().WaitAsync(Timeout, cancellation) is { HasValue: true } group)
            {
                foreach (var one in group.Value)
                    yield return one;
            }
        }
        finally
        {
            stop.Shutdown();
        }
    }

    private Task<Page> ReplayAsync(string id, long first, long last)
    {
        var page = new TaskCompletionSource<Page>(TaskCreationOptions.RunContinuationsAsynchronously);
        var collector = system.ActorOf(Props.Create<Collector>(journalId, id, page));
        _plugins.JournalFor(journalId).Tell(new ReplayMessages(first, last, PageEvents, id, collector), collector);
        return page.Task.WaitAsync(Timeout, cancellation);
    }

    private sealed record Page(List<StoredItem> Events, long Highest);

    private sealed class Collector(string journalId, string id, TaskCompletionSource<Page> page) : UntypedActor
    {
        private readonly List<StoredItem> _events = [];

        protected override void OnReceive(object message)
        {
            if (message is ReplayedMessage { Persistent: var one })
            {
                var (value, manifest) = one.Payload as RawEvent ?? new RawEvent(one.Payload, one.Manifest ?? "");
                _events.Add(new StoredItem(id, one.SequenceNr, one.Timestamp, value, manifest, []));
                return;
            }

            if (message is RecoverySuccess success)
                page.SetResult(new Page(_events, success.HighestSequenceNr));
            else
                page.SetException(Failure(journalId, id, ((ReplayMessagesFailure)message).Cause));
            Context.Stop(Self);
        }
    }
}
