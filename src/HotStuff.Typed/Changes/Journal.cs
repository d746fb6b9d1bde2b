using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>The change feed: the latest changes, stored as part of the state. Its limits are part of the format.</summary>
/// <remarks>
/// No subscriber can read while a block executes. So the changes of timers and of an unusually large block get extra room,
/// which shrinks at a rate that every subscriber can exceed.
/// </remarks>
internal static class Journal
{
    public const long MaxBytes = 64 * 1024 * 1024;

    private const long MaxBurstBytes = 1024 * 1024 * 1024;
    private const long BurstBytesPerMillisecond = 1024;

    // When the extra room has shrunk during an idle period, each change drops only this many more than it displaces.
    private const int MaxExtraDrops = 16;

    // The approximate memory overhead of an entry, in addition to its value.
    private const int EntryBytes = 44;
    private const int PageBytes = 256 * 1024;

    public static void LetTimePass(ref Clock clock, long milliseconds) =>
        clock.BurstBytes = Math.Max(0, clock.BurstBytes - (milliseconds * BurstBytesPerMillisecond));

    /// <summary>What a change takes of the feed, with its parts.</summary>
    public static long SizeOf(ReadOnlySpan<byte> change) => EntryBytes + change.Length + ChangeEncoding.PartsOf(change).Bytes;

    /// <summary>Parses a stored change, whose parts are read when its rows are needed.</summary>
    public static Change Parse(EntryStore store, long number, ReadOnlySpan<byte> stored)
    {
        var change = ChangeEncoding.TryRead(number, stored)!;
        if (change.Parts != default)
            change.Rows = new StoredRows(store, number, change.Parts.Count);
        return change;
    }

    /// <summary>Null if the feed lacks the change.</summary>
    public static Change? Find(EntryStore store, long number) =>
        store.Entries.TryGet(KeyOf(number), out var stored) ? Parse(store, number, stored) : null;

    public static void CountBurst(ref Clock clock, ReadOnlySpan<byte> change, ChangeCause cause, long usualBlockBytes)
    {
        var (height, added) = (ChangeEncoding.HeightOf(change), SizeOf(change));
        clock.LastHeightBytes = (height == clock.LastHeight ? clock.LastHeightBytes : 0) + added;
        clock.LastHeight = height;
        if (cause == ChangeCause.Timer || clock.LastHeightBytes > usualBlockBytes)
            clock.BurstBytes = Math.Min(MaxBurstBytes, clock.BurstBytes + added);
    }

    public static void Add(EntryStore store, OldestChanges oldest, ref Clock clock, ReadOnlySpan<byte> change)
    {
        store.Put(KeyOf(++clock.LastChange), change);
        var before = clock.ChangeBytes;
        clock.ChangeBytes += SizeOf(change);
        for (var extraDrops = 0; clock.ChangeBytes > MaxBytes + clock.BurstBytes;)
        {
            if ((clock.ChangeBytes <= before && ++extraDrops > MaxExtraDrops) || oldest.Take(clock) is not { } dropped)
                return;
            clock.ChangeBytes -= dropped.Size;
            clock.DroppedHeight = dropped.Height;
            store.Delete(KeyOf(++clock.LastDropped));
            dropped.Parts.Delete(store, clock.LastDropped);
        }
    }

    /// <summary>
    /// Writes a page of results: the response kind, whether more changes follow (1), and each change's number (8), length (4) and bytes.
    /// </summary>
    public static void WritePage(
        EntryStore store, in Clock clock, PageRequest request, Func<long, byte[], byte[]>? filter, IBufferWriter<byte> page)
    {
        if (request is { After: PageRequest.Last, History: not null })
            request = new PageRequest(Math.Max(0, LastBelow(store, clock, request.From) - 1), 0, request.From - 1);
        if (ProblemOf(store, clock, request) is { } problem)
        {
            page.Write([(byte)problem]);
            return;
        }

        var changes = new ArrayBufferWriter<byte>();
        var number = request.After >= 0 ? request.After : LastBelow(store, clock, request.From);
        // Hidden changes count in full, so that a page takes bounded work. A change with parts ends it, to bound the subscriber's memory.
        var read = 0;
        // On disk, a lookup for each change would make subscribers slower than the writers.
        using var cursor = number < clock.LastChange ? store.Entries.OpenCursor() : null;
        for (cursor?.Seek(KeyOf(number + 1), KeyOf(clock.LastChange + 1)); read < PageBytes && cursor is { IsValid: true }; cursor.Next())
        {
            var change = cursor.Value;
            if (ChangeEncoding.HeightOf(change) > request.UpTo)
                break;
            number++;
            read += ChangeEncoding.PartsOf(change) == default ? 8 + 4 + change.Length : PageBytes;
            if (filter is not null)
                change = filter(number, change.ToArray());
            var writer = new CanonicalWriter(changes.GetSpan(8 + 4));
            writer.Int64(number);
            writer.Int32(change.Length);
            changes.Advance(writer.Length);
            changes.Write(change);
        }

        page.Write([(byte)AnswerKind.Answer, read >= PageBytes ? (byte)1 : (byte)0]);
        page.Write(changes.WrittenSpan);
    }

    public static Height LastChanged(EntryStore store, in Clock clock) => new(HeightOf(store, clock.LastChange) ?? clock.DroppedHeight);

    /// <summary>The request for the first block with changes after a height; null if there is none, or if its changes are gone.</summary>
    public static PageRequest? RequestForNextBlock(EntryStore store, in Clock clock, Height after)
    {
        var last = LastBelow(store, clock, after.Number + 1);
        return after.Number >= clock.DroppedHeight && HeightOf(store, last + 1) is { } height ? new PageRequest(last, 0, height) : null;
    }

    /// <summary>Parses a page of results without its first byte; null if it is malformed.</summary>
    public static (List<Change> Changes, bool HasMore)? TryReadPage(ReadOnlySpan<byte> page)
    {
        var reader = new CanonicalReader(page);
        var changes = new List<Change>();
        var hasMore = reader.Byte() == 1;
        while (!reader.Failed && reader.Position < page.Length)
        {
            if (ChangeEncoding.TryRead(reader.Int64(), reader.Take(reader.Int32())) is not { } change)
                return null;
            changes.Add(change);
        }

        return reader.Failed ? null : (changes, hasMore);
    }

    public static AnswerKind? ProblemOf(EntryStore store, in Clock clock, PageRequest request)
    {
        if (request.After < 0)
            return clock.LastDropped > 0 && request.From <= clock.DroppedHeight ? AnswerKind.Gone : null;
        if (request.After < clock.LastDropped)
            return AnswerKind.Gone;
        if (request.History is not { } history)
            return null;
        if (request.After > clock.LastChange)
            return AnswerKind.NoSuchChange;
        if (history == 0)
            return null;
        if (!store.Entries.TryGet(KeyOf(request.After), out var change))
            return AnswerKind.Gone;
        return ChangePosition.HistoryOf(change) == history || ChangeEncoding.PartialHistoryOf(change) == history
            ? null
            : AnswerKind.OtherHistory;
    }

    public static byte[] KeyOf(long number) => OwnKeys.Of(OwnEntry.Change, number);

    private static long? HeightOf(EntryStore store, long number) =>
        store.Entries.TryGet(KeyOf(number), out var change) ? ChangeEncoding.HeightOf(change) : null;

    private static long LastBelow(EntryStore store, in Clock clock, long height)
    {
        var (low, high) = (clock.LastDropped, clock.LastChange);
        while (low < high)
        {
            var middle = high - ((high - low) / 2);
            (low, high) = HeightOf(store, middle) < height ? (middle, high) : (low, middle - 1);
        }

        return low;
    }
}
