using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>How far the start of a version has come.</summary>
internal enum VersionPhase : byte
{
    InForce = 0,

    /// <summary><see cref="Clock.Version"/> is still in force, and cannot read the indexes that are being built for the next one.</summary>
    Indexing = 1,

    /// <summary>The migrations of <see cref="Clock.Version"/> are running, so no request or timer may see the tables.</summary>
    Migrating = 2,
}

/// <summary>How far the timers have come that are due, but need more than one block.</summary>
/// <param name="Newest">The number of the last timer that was set before the first of these blocks.</param>
/// <param name="Due">The due time of the next timer.</param>
/// <param name="Number">The number of the next timer.</param>
internal readonly record struct TimerBacklog(long Newest, long Due, long Number);

/// <summary>The state's counters, stored in one entry. Times are Unix milliseconds.</summary>
internal record struct Clock
{
    public const long Never = long.MaxValue;

    /// <summary>The version of the last command; 0 before the first.</summary>
    public int Version { get; set; }

    /// <summary>The time of the last command.</summary>
    public long Time { get; set; }

    /// <summary>The number of timers ever set.</summary>
    public long Timers { get; set; }

    /// <summary>No timer is due earlier. Storing it saves most commands a scan.</summary>
    public long NextTimer { get; set; }

    /// <summary>The time at which the next stored response with an expiry entry expires.</summary>
    public long NextExpiry { get; set; }

    /// <summary>The number of the last change.</summary>
    public long LastChange { get; set; }

    /// <summary>The number of the last change that is no longer retained.</summary>
    public long LastDropped { get; set; }

    /// <summary>The height of that change.</summary>
    public long DroppedHeight { get; set; }

    /// <summary>The size of the retained changes.</summary>
    public long ChangeBytes { get; set; }

    /// <summary>The typed format of the state. Format 1 stores neither it nor the following counters.</summary>
    public int Format { get; set; }

    /// <summary>Responses that were stored in format 1 may exist until this time.</summary>
    public long Format1ResponsesUntil { get; set; }

    /// <summary>The size of <see cref="ResponsePool.Writing"/>.</summary>
    public long WritingResponseBytes { get; set; }

    /// <summary>The size of <see cref="ResponsePool.Other"/>.</summary>
    public long OtherResponseBytes { get; set; }

    /// <summary>The extra room that the change feed has after a burst of changes.</summary>
    public long BurstBytes { get; set; }

    /// <summary>The height of the last change.</summary>
    public long LastHeight { get; set; }

    /// <summary>The size of the changes at that height.</summary>
    public long LastHeightBytes { get; set; }

    /// <summary>No stored response of an unnamed command has an earlier deadline.</summary>
    public long NextDeadline { get; set; }

    /// <summary>The last version that began before format 3. Earlier formats store neither this nor the following counters.</summary>
    public int VersionBeforeFormat3 { get; set; }

    public VersionPhase Phase { get; set; }

    /// <summary>The size of <see cref="ResponsePool.Unnamed"/>.</summary>
    public long UnnamedResponseBytes { get; set; }

    /// <summary>None of the <see cref="NamedResponses"/> expires earlier.</summary>
    public long NextNamedExpiry { get; set; }

    /// <summary>Responses that were stored in format 3 are valid until this time at most. Stored from format 4.</summary>
    public long Format3ResponsesUntil { get; set; }

    /// <summary>The height of the last command. Earlier formats than 5 store neither this nor the following counters.</summary>
    public long BlockHeight { get; set; }

    /// <summary>What that block has written, by the weights of <see cref="BlockRoom"/>.</summary>
    public long BlockBytes { get; set; }

    /// <summary>The default value unless requests wait for timers.</summary>
    public TimerBacklog Backlog { get; set; }

    private static ReadOnlySpan<byte> Key => [0, (byte)OwnEntry.Clock];

    public static Clock Read(EntryStore store)
    {
        if (!store.Entries.TryGet(Key, out var bytes))
            return new Clock { Format = 1, NextTimer = Never, NextExpiry = Never };
        var from = new CanonicalReader(bytes);
        // A reader returns 0 after the end of its bytes.
        return new Clock
        {
            Version = from.Int32(),
            Time = from.Int64(),
            Timers = from.Int64(),
            NextTimer = from.Int64(),
            NextExpiry = from.Int64(),
            LastChange = from.Int64(),
            LastDropped = from.Int64(),
            DroppedHeight = from.Int64(),
            ChangeBytes = from.Int64(),
            Format = Math.Max(1, (int)from.Byte()),
            Format1ResponsesUntil = from.Int64(),
            WritingResponseBytes = from.Int64(),
            OtherResponseBytes = from.Int64(),
            BurstBytes = from.Int64(),
            LastHeight = from.Int64(),
            LastHeightBytes = from.Int64(),
            NextDeadline = from.Int64(),
            VersionBeforeFormat3 = from.Int32(),
            Phase = (VersionPhase)from.Byte(),
            UnnamedResponseBytes = from.Int64(),
            NextNamedExpiry = from.Int64(),
            Format3ResponsesUntil = from.Int64(),
            BlockHeight = from.Int64(),
            BlockBytes = from.Int64(),
            Backlog = new TimerBacklog(from.Int64(), from.Int64(), from.Int64()),
        };
    }

    public readonly void Write(EntryStore store)
    {
        Span<byte> bytes = stackalloc byte[4 + (8 * 8) + 1 + (7 * 8) + 4 + 1 + (8 * 8)];
        var writer = new CanonicalWriter(bytes);
        writer.Int32(Version);
        Write(ref writer, [Time, Timers, NextTimer, NextExpiry, LastChange, LastDropped, DroppedHeight, ChangeBytes]);
        if (Format >= 2)
        {
            writer.Byte((byte)Format);
            Write(ref writer, [Format1ResponsesUntil, WritingResponseBytes, OtherResponseBytes, BurstBytes, LastHeight, LastHeightBytes]);
            writer.Int64(NextDeadline);
        }

        if (Format >= 3)
        {
            writer.Int32(VersionBeforeFormat3);
            writer.Byte((byte)Phase);
            Write(ref writer, [UnnamedResponseBytes, NextNamedExpiry]);
        }

        if (Format >= 4)
            writer.Int64(Format3ResponsesUntil);
        if (Format >= 5)
            Write(ref writer, [BlockHeight, BlockBytes, Backlog.Newest, Backlog.Due, Backlog.Number]);
        store.Put(Key, bytes[..writer.Length]);
    }

    private static void Write(ref CanonicalWriter writer, scoped ReadOnlySpan<long> numbers)
    {
        foreach (var number in numbers)
            writer.Int64(number);
    }
}
