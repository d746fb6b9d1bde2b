using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>
/// The change feed: the latest changes, stored as part of the state. Each is encoded as height (8), time (8), length of the call (4), call,
/// response.
/// </summary>
internal static class Journal
{
    /// <summary>Part of the format: all replicas drop the same changes.</summary>
    public const long MaxBytes = 64 * 1024 * 1024;

    private const int HeadBytes = 8 + 8 + 4;

    // The approximate memory overhead of an entry, in addition to its value.
    private const int EntryBytes = 44;
    private const int PageBytes = 256 * 1024;

    public static void Add(EntryStore store, ref Clock clock, Height height, ReadOnlySpan<byte> call, ReadOnlySpan<byte> answer)
    {
        Span<byte> head = stackalloc byte[HeadBytes];
        var writer = new CanonicalWriter(head);
        writer.Int64(height.Number);
        writer.Int64(clock.Time);
        writer.Int32(call.Length);
        store.Put(KeyOf(++clock.LastChange), [.. head, .. call, .. answer]);
        clock.ChangeBytes += EntryBytes + HeadBytes + call.Length + answer.Length;
        while (clock.ChangeBytes > MaxBytes && store.Entries.TryGet(KeyOf(clock.LastDropped + 1), out var oldest))
        {
            clock.ChangeBytes -= EntryBytes + oldest.Length;
            clock.DroppedHeight = HeightOf(oldest);
            store.Delete(KeyOf(++clock.LastDropped));
        }
    }

    /// <summary>
    /// Writes a page of results: the response kind, whether more changes follow (1), and each change's number (8), length (4) and bytes.
    /// </summary>
    public static void WritePage(EntryStore store, in Clock clock, PageRequest request, IBufferWriter<byte> page)
    {
        if (request.After >= 0 ? request.After < clock.LastDropped : clock.LastDropped > 0 && request.From <= clock.DroppedHeight)
        {
            page.Write([(byte)AnswerKind.Gone]);
            return;
        }

        var changes = new ArrayBufferWriter<byte>();
        var number = request.After >= 0 ? request.After : LastBelow(store, clock, request.From);
        while (changes.WrittenCount < PageBytes && number < clock.LastChange
            && store.Entries.TryGet(KeyOf(++number), out var change) && HeightOf(change) <= request.UpTo)
        {
            var writer = new CanonicalWriter(changes.GetSpan(8 + 4));
            writer.Int64(number);
            writer.Int32(change.Length);
            changes.Advance(writer.Length);
            changes.Write(change);
        }

        page.Write([(byte)AnswerKind.Answer, changes.WrittenCount >= PageBytes ? (byte)1 : (byte)0]);
        page.Write(changes.WrittenSpan);
    }

    /// <summary>Parses a page of results without its first byte; null if it is malformed.</summary>
    public static (List<Change> Changes, bool HasMore)? TryReadPage(ReadOnlySpan<byte> page)
    {
        var reader = new CanonicalReader(page);
        var changes = new List<Change>();
        var hasMore = reader.Byte() == 1;
        while (!reader.Failed && reader.Position < page.Length)
        {
            var number = reader.Int64();
            var bytes = reader.Take(reader.Int32());
            var change = new CanonicalReader(bytes);
            var (height, time) = (change.Int64(), change.Int64());
            var call = change.Take(change.Int32());
            if (change.Failed || !Envelope.IsCall(call))
                return null;
            changes.Add(new Change
            {
                Number = number,
                Height = new Height(height),
                Time = DateTimeOffset.FromUnixTimeMilliseconds(time),
                Name = Encoding.UTF8.GetString(Envelope.NameOf(call)),
                Command = Envelope.JsonOf(call).ToArray(),
                Answer = bytes[change.Position..].ToArray(),
            });
        }

        return reader.Failed ? null : (changes, hasMore);
    }

    private static byte[] KeyOf(long number) => OwnKeys.Of(OwnEntry.Change, number);

    private static long HeightOf(ReadOnlySpan<byte> change) => BinaryPrimitives.ReadInt64BigEndian(change);

    private static long LastBelow(EntryStore store, in Clock clock, long height)
    {
        var (low, high) = (clock.LastDropped, clock.LastChange);
        while (low < high)
        {
            var middle = high - ((high - low) / 2);
            var isBelow = store.Entries.TryGet(KeyOf(middle), out var change) && HeightOf(change) < height;
            (low, high) = isBelow ? (middle, high) : (low, middle - 1);
        }

        return low;
    }
}
