using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace HotStuff.Persistence;

/// <summary>The journal. It rejects only what it has not sent: a sent command may still run, so its errors are failures.</summary>
internal sealed class ChainJournal : AsyncWriteJournal
{
    private readonly StoreClient _store = StoreClient.Of(Context.System);
    private readonly Payloads _payloads = new(Context.System);
    private readonly RequestOrder _order = new();
    private readonly Writers _writers = new();

    public override async Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        await _store.CheckHealthAsync(await base.CheckHealthAsync(cancellationToken), cancellationToken);

    public override async Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        using var entered = await _order.EnterAsync(persistenceId);
        var end = await EventsOf(persistenceId).EndAsync(cancellationToken);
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
        // Akka has just read the highest sequence number, and asks for no more than that.
        await foreach (var page in EventsOf(persistenceId).PagesAsync(fromSequenceNr, new(toSequenceNr, Height: null), _store.Stopped))
        {
            foreach (var entry in page)
            {
                if (max-- <= 0)
                    return;
                recoveryCallback(_payloads.Read(entry));
            }
        }
    }

    protected override async Task<IImmutableList<Exception?>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        var (rejections, appends, room) = (ImmutableList.CreateBuilder<Exception?>(), new List<Append>(), _store.PartBytes);
        foreach (var write in messages)
        {
            try
            {
                var append = Serialize(write);
                if (appends is not [.., var last] || !last.TryAdd(append, room))
                    appends.Add(append);
                rejections.Add(null);
            }
            catch (Exception rejection)
            {
                rejections.Add(rejection);
            }
        }

        foreach (var ofId in appends.GroupBy(append => append.Id))
        {
            using var entered = await _order.EnterAsync(ofId.Key);
            foreach (var append in ofId)
            {
                var command = _store.Request(EventOperation.Append, append.Id).Text(append.Writer).Number(append.Position.BeginWrite());
                await _store.SubmitAsync(command, append.Events.Memory, isKept: false, cancellationToken);
                append.Position.CompleteWrite(append.Last);
            }
        }

        return rejections.ToImmutable();
    }

    protected override async Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
    {
        // Fix the bound first, so that a delayed copy of the command cannot delete later events.
        using (await _order.EnterAsync(persistenceId))
            toSequenceNr = Math.Min(toSequenceNr, (await EventsOf(persistenceId).EndAsync(cancellationToken)).Position);
        for (var hasMore = toSequenceNr > 0; hasMore;)
        {
            var command = _store.Request(EventOperation.Delete, persistenceId).Number(toSequenceNr);
            hasMore = (await _store.SubmitAsync(command, cancellationToken)).Flag();
        }
    }

    private IndexReader EventsOf(string id) => new(_store, EventIndex.ById, id);

    private Append Serialize(AtomicWrite write)
    {
        var events = (IImmutableList<IPersistentRepresentation>)write.Payload;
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
            append.Events.Number(one.SequenceNr).Tags(tags).Bytes(_payloads.Write(payload, one.Manifest, minBytes).Span);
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

        public bool TryAdd(Append next, int room)
        {
            if ((next.Id, next.Writer) != (Id, Writer) || Events.Length + next.Events.Length > room
                || Entries + next.Entries > EventLimits.EntriesPerWrite)
            {
                return false;
            }

            Events.Raw(next.Events.Span);
            Entries += next.Entries;
            Last = next.Last;
            return true;
        }
    }
}
