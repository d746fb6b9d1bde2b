using System.Text;

namespace HotStuff.StateMachine.Events;

// This file and Wire.cs are also compiled into HotStuff.Persistence.

/// <summary>The first field of a request. The space and a name follow, and then the arguments listed here.</summary>
/// <remarks>
/// No value is an operation of the key-value store. Every command is idempotent. A <em>blob</em> is the name of an upload, the number of
/// bytes uploaded under that name, and the remaining bytes.
/// </remarks>
internal enum EventOperation
{
    /// <summary>Index. Returns the last position, a number that changes with each deletion, and an id's count of saves unless 0.</summary>
    End = 64,

    /// <summary>Highest sequence number. Returns the newest <see cref="SnapshotInfo"/> records up to it.</summary>
    Snapshots,

    /// <summary>Returns a <see cref="LeaseState"/>, as the commands on leases do.</summary>
    Lease,

    /// <summary>Index, first and last position. Returns the last position covered, then id, number and record of each event.</summary>
    Page,

    /// <summary>Index, last position, count. Returns the position at which the last events of that count begin.</summary>
    Rewind,

    /// <summary>Last known offset and id number, height. Returns whether more follows, then index, name and end of what grew.</summary>
    Growth,

    /// <summary>Byte position. Returns the next bytes of the named upload.</summary>
    Download,

    /// <summary>Returns the first few spaces with events or snapshots whose names begin with the request's space.</summary>
    Spaces,

    /// <summary>Writer, the number of the preceding event, and a blob with number, tags and payload of each event.</summary>
    Append = 96,

    /// <summary>Highest sequence number. Returns whether more events are left to delete.</summary>
    Delete,

    /// <summary>Byte position, bytes.</summary>
    Upload,

    /// <summary>Sequence number, time, blob.</summary>
    SaveSnapshot,

    /// <summary>Sequence number, upload.</summary>
    DeleteSnapshot,

    /// <summary>Holder, its timeout, and the version that it has seen expire (or 0).</summary>
    Acquire,

    /// <summary>Holder.</summary>
    Renew,

    /// <summary>Holder.</summary>
    Release,

    /// <summary>As <see cref="SaveSnapshot"/>, followed by the count of saves from <see cref="End"/>. Needs typed format 3.</summary>
    ReplaceSnapshot,

    /// <summary>Removes the named upload, unless a snapshot owns it. Needs typed format 3.</summary>
    Discard,

    /// <summary>The last offset of the space, and a blob of <see cref="ImportedEvent"/> records. Needs typed format 3.</summary>
    Import = 120,

    /// <summary>The highest sequence number of an imported id whose last events were deleted. Needs typed format 3.</summary>
    ImportHighest,
}

/// <summary>The first field of a response. A failure has no other fields.</summary>
internal enum EventStatus
{
    /// <summary>Equal in both built-in state machines, so that a client of the wrong one gets an error.</summary>
    Malformed = KeyValueStatus.BadCommand,
    Ok = 64,
    Conflict,
    Missing,
    QuotaExceeded = 80,
}

/// <summary>A sequence that readers page through. The values are part of the stored keys.</summary>
internal enum EventIndex
{
    /// <summary>The events of one id, by sequence number.</summary>
    ById,

    /// <summary>The events with one tag, by offset.</summary>
    ByTag,

    /// <summary>All events, by offset.</summary>
    All,

    /// <summary>The ids, numbered in the order of their first event or snapshot.</summary>
    Ids,
}

/// <summary>The bounds of one request. Replicas must agree on them, so a change needs a new state machine version.</summary>
internal static class EventLimits
{
    public const int SpaceBytes = 192;
    public const int NameBytes = 512;
    public const int WriterBytes = 64;
    public const int TagsPerEvent = 100;

    /// <summary>Events and their tags together.</summary>
    public const int EntriesPerWrite = 20_000;
    public const int WriteBytes = 8 * 1024 * 1024;
    public const int SnapshotBytes = 64 * 1024 * 1024;
    public const int SnapshotsPerList = 32;
    public const int SpacesPerList = 8;
    public const int PageBytes = 256 * 1024;
    public const int Rewind = 10_000;
    public const long LeaseTicks = TimeSpan.TicksPerDay;

    // The numbers and lengths in an entry's key and value.
    private const int EntryBytes = 32;

    /// <summary>
    /// An eighth of what is stored beside an event's payload. A write has each name once, but every entry repeats it, so without this
    /// minimum a write of empty events would store hundreds of times its length.
    /// </summary>
    public static int MinPayloadBytes(string space, string id, string writer, int tags)
    {
        var utf8 = Encoding.UTF8;
        return (((2 + tags) * (EntryBytes + utf8.GetByteCount(space))) + (2 * utf8.GetByteCount(id)) + utf8.GetByteCount(writer)) / 8;
    }
}

/// <summary>A stored event. Its key has the id and the sequence number.</summary>
internal readonly record struct EventRecord(long Offset, long Ticks, string Writer, string[] Tags, ReadOnlyMemory<byte> Payload)
{
    public static EventRecord Read(WireReader from) => new(from.Number(), from.Number(), from.Text(), from.Tags(), from.Bytes());

    public WireWriter Write() => new WireWriter().Number(Offset).Number(Ticks).Text(Writer).Tags(Tags).Bytes(Payload.Span);
}

/// <summary>An event from another journal.</summary>
internal readonly record struct ImportedEvent(string Id, long Sequence, long Ticks, string[] Tags, ReadOnlyMemory<byte> Payload)
{
    // Each event may bring a new id, with its head and its entry in the index of ids.
    private const int IdEntries = 2;

    /// <summary>Its share of <see cref="EventLimits.EntriesPerWrite"/>.</summary>
    public int Entries => 1 + Tags.Length + IdEntries;

    public static int MinPayloadBytes(string space, string id, string[] tags) =>
        EventLimits.MinPayloadBytes(space, id, writer: "", tags.Length + IdEntries);

    public static ImportedEvent Read(WireReader from) =>
        new(from.Text(), from.Number(long.MaxValue - 1), from.Number(), from.Tags(), from.Bytes());

    public WireWriter Write() => new WireWriter().Text(Id).Number(Sequence).Number(Ticks).Tags(Tags).Bytes(Payload.Span);
}

/// <summary>An actor's snapshot. Its bytes stay in the parts of its upload.</summary>
internal sealed record SnapshotInfo(long Sequence, long Ticks, string Upload, long Length)
{
    public static SnapshotInfo Read(WireReader from) => new(from.Number(), from.Number(), from.Text(), from.Number());

    public WireWriter Write() => new WireWriter().Number(Sequence).Number(Ticks).Text(Upload).Number(Length);
}

/// <summary>A lease, which is free if the holder is empty. Every change and renewal raises the version.</summary>
internal sealed record LeaseState(long Version, string Holder, long TimeoutTicks)
{
    public static LeaseState Read(WireReader from) => new(from.Number(), from.Text(), from.Number());

    public WireWriter Write() => new WireWriter().Number(Version).Text(Holder).Number(TimeoutTicks);
}
