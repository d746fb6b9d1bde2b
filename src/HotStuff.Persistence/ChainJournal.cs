using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace HotStuff.Persistence;

/// <summary>The journal. It rejects only what it has not sent: a sent command may still run, so its errors are failures.</summary>
internal sealed class ChainJournal(Config config) : AsyncWriteJournal
{
    private const int DeletionsInFlight = 16;

    private readonly StoreClient _store = StoreClient.Of(Context.System, config);
    private readonly Payloads _payloads = Payloads.OfJournal(Context.System, Context.Self.Path.Name, config);
    private readonly RequestOrder _writes = new();

    // A recovery waits for both orders, but no write waits for a long deletion.
    private readonly RequestOrder _deletions = new();
    private readonly Writers _writers = new();

    public override async Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        await _store.CheckHealthAsync(await base.CheckHealthAsync(cancellationToken), cancellationToken);

    public override async Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        if (!StoreClient.IsValidId(persistenceId))
            return 0;
        using var afterDeletions = await _deletions.EnterAsync(persistenceId);
        using var afterWrites = await _writes.EnterAsync(persistenceId);
        var end = await EventsOf(persistenceId).EndAsync(cancellationToken);
        await _store.Import.CheckRecoveryAsync(persistenceId, hasData: end.Position > 0, cancellationToken);
        RecoveryReads.Current.End = end;
        _writers.NoteRecovered(persistenceId, end.Position);
        return end.Position;
    }

    public override async Task ReplayMessagesAsync(
        IActorContext context,
        string persistenceId,
        long fromSequenceNr,
        long toSequenceNr,
        long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        var (events, reads) = (EventsOf(persistenceId), RecoveryReads.Current);
        var end = reads.End ?? await events.EndAsync(_store.Stopped);
        // Events after the snapshot are gone. Either the application does without them, or they are in a snapshot that was saved since.
        if (end.Deletions >= Math.Max(fromSequenceNr, 1) && reads.IsSnapshotCurrent is { } isCurrent && !await isCurrent())
            throw events.Overtaken();
        // Akka has just read the highest sequence number, and asks for no more than that.
        await foreach (var page in events.PagesAsync(fromSequenceNr, end with { Position = toSequenceNr }, _store.Stopped))
        {
            foreach (var entry in page)
            {
                if (max-- <= 0)
                    return;
                recoveryCallback(_payloads.Read(entry));
            }
        }
    }

    protected override bool AroundReceive(Receive receive, object message) => message is ReplayMessages { PersistentActor: { } actor }
        ? RecoveryReads.Resume(actor).Handle(receive, message)
        : base.AroundReceive(receive, message);

    protected override async Task<IImmutableList<Exception?>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        var (rejections, appends) = (ImmutableList.CreateBuilder<Exception?>(), new List<Append>());
        foreach (var write in messages)
        {
            try
            {
                var append = Serialize(write);
                if (appends is not [.., var last] || !last.TryAdd(append))
                    appends.Add(append);
                rejections.Add(null);
            }
            catch (Exception rejection)
            {
                rejections.Add(rejection);
            }
        }

        try
        {
            foreach (var ofId in appends.GroupBy(append => append.Id))
            {
                using var entered = await _writes.EnterAsync(ofId.Key);
                foreach (var append in ofId)
                    await AppendAsync(append, cancellationToken);
            }

            return rejections.ToImmutable();
        }
        catch (StoreException refusal)
        {
            return RefusedWrite.Results(refusal);
        }
    }

    protected override async Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
    {
        if (!StoreClient.IsValidId(persistenceId))
            return;
        // Fix the bound first, so that a delayed copy of the command cannot delete later events.
        var highest = HighestAsync();
        // Deletions commute. In a queue, a burst of them would exceed the circuit breaker's timeout.
        using var entered = await _deletions.EnterAsync(persistenceId, isShared: true);
        var last = Math.Min(toSequenceNr, await highest);
        // Each copy of the command removes some events. Most deletions need only one.
        for (var (copies, hasMore) = (1, last > 0); hasMore; copies = Math.Min(4 * copies, DeletionsInFlight))
        {
            var command = StoreClient.Request(EventOperation.Delete, persistenceId).Number(last);
            var responses = await Task.WhenAll(Enumerable.Range(0, copies).Select(_ => _store.SubmitAsync(command, cancellationToken)));
            hasMore = Array.TrueForAll(responses, response => response.Flag());
        }

        async Task<long> HighestAsync()
        {
            using var afterWrites = await _writes.EnterAsync(persistenceId, isShared: true);
            await _store.Import.CheckWriteAsync(persistenceId, hasData: false, cancellationToken);
            return (await EventsOf(persistenceId).EndAsync(cancellationToken)).Position;
        }
    }

    private async Task AppendAsync(Append append, CancellationToken cancellation)
    {
        var command = StoreClient.Request(EventOperation.Append, append.Id).Text(append.Writer).Number(append.Position.BeginWrite());
        await _store.Import.CheckWriteAsync(append.Id, hasData: false, cancellation);
        try
        {
            await _store.SubmitAsync(command, append.Events.Memory, isKept: false, cancellation);
        }
        catch (StoreException rejection) when (rejection.Status is EventStatus.Conflict or EventStatus.Missing)
        {
            // The replicas recognize a retry only until the id's next write.
            if (!await IsStoredAsync(append, cancellation))
                throw;
        }

        _store.Import.NoteWritten();
        append.Position.CompleteWrite(append.Last);
    }

    private async Task<bool> IsStoredAsync(Append append, CancellationToken cancellation)
    {
        var events = EventsOf(append.Id);
        var end = await events.EndAsync(cancellation);
        if (end.Deletions >= append.Last)
        {
            throw new StoreException(
                EventStatus.Conflict,
                "another actor with this persistence id has deleted the events with these numbers, so the write's outcome is unknown");
        }

        var pages = events.PagesAsync(append.Last, end with { Position = Math.Min(append.Last, end.Position) }, cancellation);
        return await pages.FirstOrDefaultAsync(cancellation) is [{ Record: var stored }]
            && stored.Writer == append.Writer && stored.Payload.Span.SequenceEqual(append.LastPayload.Span);
    }

    private IndexReader EventsOf(string id) => new(_store, EventIndex.ById, id);

    private Append Serialize(AtomicWrite write)
    {
        var events = (IImmutableList<IPersistentRepresentation>)write.Payload;
        StoreClient.Checked(write.PersistenceId, "the persistence id");
        var writer = StoreClient.Checked(events[0].WriterGuid ?? "", "the writer's id", EventLimits.WriterBytes);
        var position = _writers.Of(write.PersistenceId, writer, write.LowestSequenceNr);
        var append = new Append(write.PersistenceId, writer, position, new WireWriter()) { Last = write.HighestSequenceNr };
        foreach (var one in events)
        {
            var (payload, tags) = one.Payload is Tagged tagged
                ? (tagged.Payload, tagged.Tags.Select(tag => StoreClient.Checked(tag, "a tag")).Order(StringComparer.Ordinal).ToArray())
                : (one.Payload, []);
            StoreClient.RequireAtMost(EventLimits.TagsPerEvent, tags.Length, "an event", "tags");
            var minBytes = EventLimits.MinPayloadBytes(_store.Space, append.Id, writer, tags.Length);
            append.LastPayload = _payloads.Write(payload, one.Manifest, minBytes).Memory;
            append.Events.Number(one.SequenceNr).Tags(tags).Bytes(append.LastPayload.Span);
            append.Entries += 1 + tags.Length;
        }

        StoreClient.RequireAtMost(EventLimits.WriteBytes, append.Events.Length, "the event or atomic write");
        StoreClient.RequireAtMost(EventLimits.EntriesPerWrite, append.Entries, "the atomic write", "events and tags");
        return append;
    }

    /// <summary>Whole atomic writes that share a command.</summary>
    private sealed record Append(string Id, string Writer, Writers.Position Position, WireWriter Events)
    {
        public int Entries { get; set; }

        public long Last { get; set; }

        public ReadOnlyMemory<byte> LastPayload { get; set; }

        public bool TryAdd(Append next)
        {
            if ((next.Id, next.Writer) != (Id, Writer) || Events.Length + next.Events.Length > EventLimits.WriteBytes
                || Entries + next.Entries > EventLimits.EntriesPerWrite)
            {
                return false;
            }

            Events.Raw(next.Events.Span);
            Entries += next.Entries;
            (Last, LastPayload) = (next.Last, next.LastPayload);
            return true;
        }
    }
}
