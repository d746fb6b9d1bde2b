using System.Buffers;
using System.Numerics;

namespace HotStuff.StateStore;

/// <summary>A page in the index of a checkpoint: all entries with a common prefix (docs/internals/state-storage.md, "Pages").</summary>
/// <remarks>
/// A key is read as a bit string, with a 1 before each byte and a 0 at the end. A set of entries larger than <see cref="MaxBytes"/> is
/// split where two adjacent keys have the shortest common prefix. So equal states have equal pages, regardless of their history.
/// </remarks>
/// <param name="Start">The first key, truncated after the byte that contains the first bit beyond the prefix.</param>
/// <param name="Bits">The length of the prefix in bits. For a single entry the prefix is the whole key.</param>
/// <param name="Length">The size in bytes of the encoded entries: key length (LEB128), key, value length, value.</param>
/// <param name="Digest">SHA-256 of these bytes.</param>
internal sealed record Page(byte[] Start, int Bits, int Length, Digest Digest)
{
    /// <summary>The maximum size of a page with several entries. Certified snapshots depend on this value.</summary>
    public const int MaxBytes = 4096;

    /// <summary>The maximum size of a page with one entry.</summary>
    public const int MaxSingleBytes = IStateStore.MaxKeyBytes + EntryStore.MaxStoredValueBytes + (2 * Varint.MaxSize);

    private const int BitsOfByte = 9;

    public static int BitsOf(ReadOnlySpan<byte> key) => (BitsOfByte * key.Length) + 1;

    public static int CommonBits(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        var common = first.CommonPrefixLength(second);
        if (common < first.Length && common < second.Length)
            return (BitsOfByte * common) + 1 + BitOperations.LeadingZeroCount((uint)(first[common] ^ second[common]) << 24);
        return first.Length == second.Length ? BitsOf(first) : BitsOfByte * common;
    }

    public static Page Of(ReadOnlySpan<byte> firstKey, int bits, ReadOnlySpan<byte> entries) =>
        new(firstKey[..Math.Min(firstKey.Length, (bits / BitsOfByte) + 1)].ToArray(), bits, entries.Length, Digest.Of(entries));

    /// <summary>Reads the pages of an index: length of the start (LEB128), start, bits (2), length (4), digest (32).</summary>
    /// <exception cref="InvalidDataException">The index is malformed or unreadable.</exception>
    public static IEnumerable<Page> ReadAll(Stream index)
    {
        var reader = new FieldReader(index);
        while (!reader.IsAtEnd)
            yield return TryRead(reader) ?? throw new InvalidDataException("A page in the snapshot is malformed.");
    }

    /// <summary>
    /// Appends entries from the cursor's position, until at least the given number of bytes is written or the entries end.
    /// </summary>
    public static void ReadEntries(EntryCursor cursor, long bytes, IBufferWriter<byte> destination)
    {
        for (; bytes > 0 && cursor.IsValid; cursor.Next())
        {
            KeyValueFormat.Instance.WriteEntry(cursor.Key, cursor.Value, destination);
            bytes -= KeyValueFields.SizeOf(cursor.Key) + KeyValueFields.SizeOf(cursor.Value);
        }
    }

    /// <summary>Whether the key has the page's prefix.</summary>
    public bool Covers(ReadOnlySpan<byte> key) => CommonBits(key, Start) >= Bits;

    public bool IsAbove(ReadOnlySpan<byte> key) => key.SequenceCompareTo(Start) < 0 && !Covers(key);

    public bool IsBelow(ReadOnlySpan<byte> key) => key.SequenceCompareTo(Start) > 0 && !Covers(key);

    public bool Has(ReadOnlySpan<byte> entries) => entries.Length == Length && Digest.Of(entries) == Digest;

    /// <summary>Returns the number of bytes written.</summary>
    public int Write(IBufferWriter<byte> index)
    {
        KeyValueFields.Write(index, Start);
        var writer = new CanonicalWriter(index.GetSpan(2 + 4 + Digest.Size));
        writer.UInt16((ushort)Bits);
        writer.Int32(Length);
        writer.Digest(Digest);
        index.Advance(writer.Length);
        return KeyValueFields.SizeOf(Start) + writer.Length;
    }

    private static Page? TryRead(FieldReader index)
    {
        var start = index.TryReadField();
        var reader = new CanonicalReader(index.Take(2 + 4 + Digest.Size));
        var (bits, length, digest) = (reader.UInt16(), reader.Int32(), reader.Digest());
        return start is { Length: <= IStateStore.MaxKeyBytes } && !reader.Failed && length is > 0 and <= MaxSingleBytes
            ? new Page(start, bits, length, digest)
            : null;
    }
}

/// <summary>
/// Looks up the pages of an index in a database whose entries may differ or be damaged. Pages must be requested in order.
/// </summary>
internal sealed class PageFinder(IEntryDatabase database) : IDisposable
{
    private readonly EntryCursor _cursor = database.OpenPass(CancellationToken.None);
    private readonly ArrayBufferWriter<byte> _entries = new();
    private bool _isInPlace;

    /// <summary>The page's entries, valid until the next call; empty if they differ or cannot be read.</summary>
    public ReadOnlySpan<byte> Find(Page page)
    {
        _entries.ResetWrittenCount();
        try
        {
            if (!_isInPlace || (_cursor.IsValid && _cursor.Key.SequenceCompareTo(page.Start) < 0))
                _cursor.Seek(page.Start);
            _isInPlace = true;
            for (; _cursor.IsValid && page.Covers(_cursor.Key) && _entries.WrittenCount < page.Length; _cursor.Next())
                KeyValueFormat.Instance.WriteEntry(_cursor.Key, _cursor.Value, _entries);
        }
        catch (StoreException)
        {
            _isInPlace = false;
        }

        return page.Has(_entries.WrittenSpan) ? _entries.WrittenSpan : [];
    }

    public void Dispose() => _cursor.Dispose();
}
