namespace HotStuff.StateMachine.Events;

/// <summary>The events of a space, with their indexes.</summary>
/// <remarks>Reads name their last position or height, so that replicas at different heights give the same response.</remarks>
internal sealed class EventLog(Space space)
{
    // Bounds the index entries that one deletion or query visits, so that no request stalls a replica.
    private const int MaxSteps = 2000;

    public EventStatus Append(string id, WireReader request, in CommandContext context)
    {
        var digest = WriteDigest.Of(request, context);
        var (writer, after) = (request.Text(EventLimits.WriterBytes), request.Number());
        var blob = Blob.Read(request, EventLimits.WriteBytes);
        if (!request.IsComplete)
            return EventStatus.Malformed;
        var (head, uploads) = (HeadOf(id), new Uploads(space));
        if (WriteDigest.Matches(digest, head.Digest))
            return space.Repeat();
        if (blob.Uploaded > 0 && !uploads.IsReady(blob))
            return EventStatus.Missing;

        // A failed write uses up its upload too. Otherwise short commands could make the replicas parse it again and again.
        if (Parse(blob.Uploaded > 0 ? uploads.Take(blob) : blob.Tail) is not { } events)
            return EventStatus.Malformed;
        if (events.Exists(one => one.Payload.Length < EventLimits.MinPayloadBytes(space.Name, id, writer, one.Tags.Length)))
            return EventStatus.Malformed;
        // Rejected events leave gaps in the numbers, so a free number does not prove that the writer knows all earlier events.
        if (events[0].Sequence <= head.Highest || after != head.Highest)
            return EventStatus.Conflict;
        if (head.Highest == 0)
            Register(id, context.Height.Number);
        var totals = ReadTotals();
        var offset = totals.Offset;
        foreach (var (sequence, tags, payload) in events)
            Put(id, sequence, new EventRecord(++offset, context.Time?.UtcTicks ?? 0, writer, tags, payload), context.Height.Number);
        Save(totals with { Offset = offset });
        Save(id, head with { Highest = events[^1].Sequence, Digest = digest });
        return EventStatus.Ok;
    }

    /// <summary>Stores an event with its index entries. The caller updates the id's head and the last offset.</summary>
    public void Put(string id, long sequence, in EventRecord record, long height)
    {
        space.Put(EntryKind.Event, id, sequence, record.Write().Span);
        space.Put(EntryKind.Offset, "", record.Offset, new WireWriter().Number(height).Text(id).Number(sequence).Tags(record.Tags).Span);
        foreach (var tag in record.Tags)
            space.Put(EntryKind.Tag, tag, record.Offset, []);
    }

    public void SetLastOffset(long offset) => Save(ReadTotals() with { Offset = offset });

    /// <summary>Adds an id to the index of ids, unless it is there.</summary>
    public void Register(string id, long height)
    {
        if (space.Has(EntryKind.Head, id))
            return;
        var totals = ReadTotals();
        space.Put(EntryKind.Id, "", totals.Ids + 1, new WireWriter().Number(height).Text(id).Span);
        Save(totals with { Ids = totals.Ids + 1 });
        Save(id, HeadOf(id));
    }

    /// <summary>Returns whether more events may be left. With <paramref name="isAtomic"/>, those are hidden from readers.</summary>
    public bool Delete(string id, long last, bool isAtomic)
    {
        var (head, steps) = (HeadOf(id), 0);
        var removed = head.Deleted - head.Hidden;
        last = Math.Max(head.Deleted, Math.Min(last, head.Highest));
        foreach (var (sequence, value) in space.Scan(EntryKind.Event, id, removed, last).TakeWhile(_ => steps < MaxSteps))
        {
            var record = EventRecord.Read(value);
            space.Delete(EntryKind.Event, id, sequence);
            space.Delete(EntryKind.Offset, "", record.Offset);
            foreach (var tag in record.Tags)
                space.Delete(EntryKind.Tag, tag, record.Offset);
            steps += 2 + record.Tags.Length + (record.Payload.Length / 4096);
            removed = sequence;
        }

        if (steps == 0)
            return false;
        var totals = ReadTotals();
        Save(totals with { Deletions = totals.Deletions + 1 });
        var mark = isAtomic ? last : removed;
        Save(id, head with { Deleted = mark, Hidden = mark - removed });
        return steps >= MaxSteps;
    }

    /// <summary>A read without a block only guarantees a state with the same response, so deletions must change the response.</summary>
    public (long Position, long Deletions, long Saves) End(EventIndex index, string name) => index switch
    {
        EventIndex.ById when HeadOf(name) is var head => (head.Highest, head.Deleted, head.Saves),
        EventIndex.ByTag or EventIndex.All when ReadTotals() is var totals => (totals.Offset, totals.Deletions, 0),
        _ => (ReadTotals().Ids, 0, 0),
    };

    public EventStatus Page(EventIndex index, string name, long first, long last, WireWriter response)
    {
        var (end, deletions, _) = End(index, name);
        if (last > end)
            return EventStatus.Missing;
        var (page, steps) = (new WireWriter(), 0);
        first = index == EventIndex.ById ? Math.Max(first, deletions + 1) : first;
        foreach (var (position, value) in space.Scan((EntryKind)index, name, first, last))
        {
            var (_, id, sequence) = index == EventIndex.ById
                ? (0, "", position)
                : Pointer(index == EventIndex.ByTag ? space.Read(EntryKind.Offset, "", position) : value);
            if (index == EventIndex.ById || deletions == 0 || sequence > HeadOf(id).Deleted)
            {
                var record = index is EventIndex.ById or EventIndex.Ids ? value : space.Read(EntryKind.Event, id, sequence);
                page.Text(id).Number(sequence).Bytes(record.Rest.Span);
            }

            if (page.Length < EventLimits.PageBytes && ++steps < MaxSteps)
                continue;
            last = position;
            break;
        }

        response.Number(last).Raw(page.Span);
        return EventStatus.Ok;
    }

    public long Rewind(string tag, EventIndex index, long last, int count) =>
        space.Scan(index == EventIndex.ByTag ? EntryKind.Tag : EntryKind.Offset, tag, 0, last, isDescending: true)
            .Take(count).LastOrDefault().Number;

    public void Growth(long knownOffset, long knownIds, long upTo, WireWriter response)
    {
        var (ends, steps) = (new OrderedDictionary<(EventIndex, string), long>(), 0);
        foreach (var (index, known) in (ReadOnlySpan<(EventIndex, long)>)[(EventIndex.Ids, knownIds), (EventIndex.All, knownOffset)])
        {
            foreach (var (position, value) in space.Scan((EntryKind)index, "", known).Where(entry => entry.Number > known))
            {
                var (height, id, sequence) = Pointer(value);
                if (height > upTo || ++steps > MaxSteps)
                    break;
                ends[(index, "")] = position;
                if (index == EventIndex.All)
                    ends[(EventIndex.ById, id)] = sequence;
                foreach (var tag in value.Tags())
                    (ends[(EventIndex.ByTag, tag)], steps) = (position, steps + 1);
            }
        }

        response.Flag(steps > MaxSteps);
        foreach (var ((index, name), end) in ends)
            response.Number((long)index).Text(name).Number(end);
    }

    private static (long Height, string Id, long Sequence) Pointer(WireReader from) => (from.Number(), from.Text(), from.Number());

    private static List<(long Sequence, string[] Tags, ReadOnlyMemory<byte> Payload)>? Parse(ReadOnlyMemory<byte> bytes)
    {
        var (from, entries) = (new WireReader(bytes), 0);
        List<(long Sequence, string[] Tags, ReadOnlyMemory<byte> Payload)> events = [];
        do
        {
            events.Add((from.Number(long.MaxValue - 1), from.Tags(), from.Bytes()));
            entries += 1 + events[^1].Tags.Length;
            if (entries > EventLimits.EntriesPerWrite || (events is [.., var previous, var next] && next.Sequence <= previous.Sequence))
                return null;
        }
        while (from.HasMore);
        return from.IsComplete ? events : null;
    }

    private Head HeadOf(string id) => Head.Of(space, id);

    private Totals ReadTotals()
    {
        var totals = space.Read(EntryKind.Totals);
        return new Totals(totals.Number(), totals.Number(), totals.Number());
    }

    private void Save(string id, Head head) => head.Save(space, id);

    private void Save(Totals totals) =>
        space.Put(EntryKind.Totals, "", 0, new WireWriter().Number(totals.Offset).Number(totals.Ids).Number(totals.Deletions).Span);

    private readonly record struct Totals(long Offset, long Ids, long Deletions);
}
