using System.Buffers;

namespace HotStuff.StateStore;

/// <summary>
/// A request for entries of a checkpoint: bytes to skip (4), then for each run of pages the length of its start (LEB128), the start, and
/// its bytes (4). The response is the runs' entries after the skipped bytes, truncated to the size of a snapshot chunk.
/// </summary>
internal static class PageRequest
{
    /// <summary>Each run costs the server a seek.</summary>
    public const int MaxRuns = 64;

    public static byte[] Encode(IEnumerable<(byte[] Start, int Length)> runs, int skipped)
    {
        var request = new ArrayBufferWriter<byte>();
        WriteNumber(skipped);
        foreach (var (start, length) in runs)
        {
            KeyValueFields.Write(request, start);
            WriteNumber(length);
        }

        return request.WrittenSpan.ToArray();

        void WriteNumber(int number)
        {
            new CanonicalWriter(request.GetSpan(4)).Int32(number);
            request.Advance(4);
        }
    }

    /// <summary>
    /// Serves an untrusted request; the response is empty if the request is malformed. Stops reading once the response is full.
    /// </summary>
    public static ReadOnlyMemory<byte> Answer(IEntryDatabase checkpoint, ReadOnlySpan<byte> request, int chunkBytes)
    {
        var skipped = TryTakeNumber(ref request);
        using var cursor = checkpoint.OpenPass(CancellationToken.None);
        var entries = new ArrayBufferWriter<byte>();
        for (var runs = 0; !request.IsEmpty && entries.WrittenCount < chunkBytes; runs++)
        {
            if (runs == MaxRuns || !KeyValueFields.TryRead(ref request, out var start)
                || TryTakeNumber(ref request) is not (> 0 and var length))
            {
                return default;
            }

            cursor.Seek(start);
            // Only a single page may be larger than a response.
            var max = runs == 0 ? Math.Max(chunkBytes, Page.MaxBytes) : chunkBytes - entries.WrittenCount;
            Page.ReadEntries(cursor, Math.Min(length, max), entries);
        }

        return skipped >= 0 && skipped < entries.WrittenCount
            ? entries.WrittenMemory.Slice(skipped, Math.Min(chunkBytes, entries.WrittenCount - skipped))
            : default;
    }

    private static int TryTakeNumber(ref ReadOnlySpan<byte> request)
    {
        var reader = new CanonicalReader(request);
        var number = reader.Int32();
        request = reader.Failed ? [] : request[4..];
        return reader.Failed ? -1 : number;
    }
}
