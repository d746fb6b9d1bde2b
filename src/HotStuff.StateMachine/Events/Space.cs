using System.Buffers.Binary;

namespace HotStuff.StateMachine.Events;

/// <summary>The kinds of entries in a <see cref="Space"/>, as key: value. The first four are those of <see cref="EventIndex"/>.</summary>
internal enum EntryKind
{
    Event,    // id, sequence number: EventRecord
    Tag,      // tag, offset: nothing
    Offset,   // offset: height, id, sequence number, tags
    Id,       // id number: height, id
    Totals,   // last offset, last id number, count of deletions
    Head,     // id: Head
    Snapshot, // id, sequence number: SnapshotInfo
    Upload,   // upload: number of its Pending entry (0 once a snapshot owns it), bytes, parts
    Part,     // upload, byte position: bytes
    Pending,  // serial number: height, upload
    Lease,    // name: LeaseState, digests of the last holders that released it
    Import,   // last imported offset, digest of the last batch
}

/// <summary>The entries of one application. A key consists of the space, a kind, a name and a number.</summary>
internal sealed class Space(CommandStore state, string space)
{
    // Bounds the work of a query among very many spaces that have only leases.
    private const int MaxSpacesVisited = 1000;

    public string Name => space;

    /// <summary>Whether the request has turned out to be a retry of a write that is stored already.</summary>
    public bool WasRepeated { get; private set; }

    /// <summary>The upload that the request has used up or found abandoned. It stays removed if the request is refused.</summary>
    public string? DiscardedUpload { get; set; }

    /// <summary>Events and their index entries have numbers that only rise, even after deletions.</summary>
    public static bool IsWrittenOnce(ReadOnlySpan<byte> key) =>
        KeyValueFields.TryRead(ref key, out _) && (EntryKind)key[0] is EntryKind.Event or EntryKind.Tag or EntryKind.Offset or EntryKind.Id;

    /// <summary>The response to such a retry, which is that of the first attempt.</summary>
    public EventStatus Repeat()
    {
        WasRepeated = true;
        return EventStatus.Ok;
    }

    /// <summary>All fields of an absent entry read as zero or empty.</summary>
    public WireReader Read(EntryKind kind, string name = "", long number = 0) => new(state.Find(Key(kind, name, number)));

    public bool Has(EntryKind kind, string name, long number = 0) => state.Contains(Key(kind, name, number));

    public void Put(EntryKind kind, string name, long number, ReadOnlySpan<byte> value) => state.Put(Key(kind, name, number), value);

    public void Delete(EntryKind kind, string name, long number = 0) => state.Delete(Key(kind, name, number));

    /// <summary>Both bounds are inclusive.</summary>
    public IEnumerable<(long Number, WireReader Value)> Scan(
        EntryKind kind, string name, long first = 0, long last = long.MaxValue, bool isDescending = false)
    {
        if (first > last)
            return [];
        var from = Key(kind, name, first);
        byte[] limit = [.. Key(kind, name, last), 0];
        return (isDescending ? state.ScanDown(from, limit) : state.Scan(from, limit))
            .Select(entry => (BinaryPrimitives.ReadInt64BigEndian(entry.Key.AsSpan(^8)), new WireReader(entry.Value)));
    }

    /// <summary>The names that begin with this one, of the spaces that have ever had an event or a snapshot.</summary>
    public IEnumerable<string> UsedWithPrefix() =>
        NamesWithPrefix().Take(MaxSpacesVisited).Where(name => new Space(state, name).Has(EntryKind.Totals, ""));

    // A key begins with the length of its space, so each length has a range of its own. No UTF-8 and no kind has the byte 0xff.
    private IEnumerable<string> NamesWithPrefix()
    {
        var prefix = WireWriter.Strict.GetBytes(space);
        for (var length = Math.Max(1, prefix.Length); length <= EventLimits.SpaceBytes; length++)
        {
            byte[] first = [.. new WireWriter().Number(length).Span, .. prefix];
            byte[] limit = [.. first, 0xff];
            while (state.Scan(first, limit).FirstOrDefault().Key is { } key)
            {
                var name = new WireReader(key).Text();
                yield return name;
                first = [.. new WireWriter().Text(name).Span, 0xff];
            }
        }
    }

    private ReadOnlySpan<byte> Key(EntryKind kind, string name, long number)
    {
        Span<byte> ordered = stackalloc byte[8];
        BinaryPrimitives.WriteInt64BigEndian(ordered, number);
        return new WireWriter().Text(space).Number((long)kind).Text(name).Raw(ordered).Span;
    }
}
