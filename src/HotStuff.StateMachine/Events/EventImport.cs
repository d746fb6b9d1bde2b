namespace HotStuff.StateMachine.Events;

/// <summary>Fills a space with the events of another journal, in their order and with their timestamps.</summary>
/// <remarks>The first ordinary event ends the import for good, so that no writer can backdate an event in a space that is in use.</remarks>
internal sealed class EventImport(Space space)
{
    private readonly EventLog _log = new(space);

    public EventStatus Append(WireReader request, in CommandContext context)
    {
        var (digest, height) = (WriteDigest.Of(request, context), context.Height.Number);
        var (offset, blob) = (request.Number(), Blob.Read(request, EventLimits.WriteBytes));
        if (!request.IsComplete)
            return EventStatus.Malformed;
        var (previous, uploads) = (space.Read(EntryKind.Import), new Uploads(space));
        var imported = previous.Number();
        if (WriteDigest.Matches(digest, previous.Rest))
            return space.Repeat();
        if (offset != imported || HasEnded())
            return EventStatus.Conflict;
        if (blob.Uploaded > 0 && !uploads.IsReady(blob))
            return EventStatus.Missing;
        if (Parse(blob.Uploaded > 0 ? uploads.Take(blob) : blob.Tail) is not { } events)
            return EventStatus.Malformed;

        var heads = new OrderedDictionary<string, Head>();
        foreach (var one in events)
        {
            var head = heads.TryGetValue(one.Id, out var known) ? known : Head.Of(space, one.Id);
            if (one.Sequence <= head.Highest)
                return EventStatus.Conflict;
            heads[one.Id] = head with { Highest = one.Sequence };
        }

        foreach (var (id, head) in heads)
            Save(id, head, height);
        foreach (var one in events)
            _log.Put(one.Id, one.Sequence, new EventRecord(++offset, one.Ticks, Writer: "", one.Tags, one.Payload), height);
        _log.SetLastOffset(offset);
        space.Put(EntryKind.Import, "", 0, new WireWriter().Number(offset).Raw(digest.Span).Span);
        return EventStatus.Ok;
    }

    public EventStatus RaiseHighest(string id, long highest, long height)
    {
        if (HasEnded())
            return EventStatus.Conflict;
        if (Head.Of(space, id) is var head && highest > head.Highest)
            Save(id, head with { Highest = highest }, height);
        return EventStatus.Ok;
    }

    private bool HasEnded() => _log.End(EventIndex.All, "").Position != space.Read(EntryKind.Import).Number();

    private void Save(string id, Head head, long height)
    {
        _log.Register(id, height);
        head.Save(space, id);
    }

    private List<ImportedEvent>? Parse(ReadOnlyMemory<byte> bytes)
    {
        var (from, events, entries) = (new WireReader(bytes), new List<ImportedEvent>(), 0);
        do
        {
            var one = ImportedEvent.Read(from);
            entries += one.Entries;
            if (entries > EventLimits.EntriesPerWrite || one.Payload.Length < ImportedEvent.MinPayloadBytes(space.Name, one.Id, one.Tags))
                return null;
            events.Add(one);
        }
        while (from.HasMore);
        return from.IsComplete ? events : null;
    }
}
