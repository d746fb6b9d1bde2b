using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>The position of a command in the chain.</summary>
internal readonly record struct ChangePlace(long Height, int Position)
{
    public static ChangePlace EndOf(Height height) => new(height.Number, int.MaxValue);

    public bool IsAfter(ChangePlace other) => Height > other.Height || (Height == other.Height && Position > other.Position);
}

/// <summary>A key's new value; null if the key was deleted.</summary>
internal sealed record KeyValueChange(ChangePlace Place, byte[] Key, byte[]? Value);

/// <summary>
/// One page of results from the change feed. If the page is full, Reached is the position up to which it has scanned. Reached is null if
/// the page has all changes up to the requested height.
/// </summary>
internal sealed record ChangesPage(IReadOnlyList<KeyValueChange> Changes, ChangePlace? Reached);

/// <summary>A change feed query. Encoding: the operation, last known height (8) and position (4), highest height (8), prefix.</summary>
internal sealed record ChangesQuery(byte[] Prefix, ChangePlace After, long UpTo)
{
    private const int HeadBytes = 1 + 8 + 4 + 8;

    public static ChangesQuery? TryRead(ReadOnlySpan<byte> query)
    {
        if (query.Length is < HeadBytes or > HeadBytes + KeyValueCommand.MaxKeyBytes || query[0] != (byte)KeyValueOperation.Changes)
            return null;
        var reader = new CanonicalReader(query[1..]);
        return new ChangesQuery(query[HeadBytes..].ToArray(), new ChangePlace(reader.Int64(), reader.Int32()), reader.Int64());
    }

    public byte[] Write()
    {
        var bytes = new byte[HeadBytes + Prefix.Length];
        var writer = new CanonicalWriter(bytes);
        writer.Byte((byte)KeyValueOperation.Changes);
        writer.Int64(After.Height);
        writer.Int32(After.Position);
        writer.Int64(UpTo);
        Prefix.CopyTo(bytes, HeadBytes);
        return bytes;
    }
}

/// <summary>
/// The change feed of a key-value store, which holds its latest changes. They are not part of the replicated state, so replicas of data
/// formats 1 and 2 (commits 3908e13 and beb443a), which have no change feed, have the same state. All replicas that still have the
/// requested changes return the same bytes.
/// </summary>
/// <remarks>A change is encoded as height (8), position (4), key length (4), value length (4; -1 for a deletion), key, value.</remarks>
internal sealed class KeyValueChanges
{
    /// <summary>
    /// The response of a replica that lacks some of the requested changes. No <see cref="KeyValueStatus"/> has this value.
    /// </summary>
    public const byte Gone = 0xff;

    private const byte Page = 0xfe;
    private const int HeadBytes = 8 + 4 + 4 + 4;
    private const long MaxBytes = 64 * 1024 * 1024;
    private const int ChunkBytes = 128 * 1024;

    // Limits the bytes of changes that one query scans, because commands wait meanwhile.
    private const int PageBytes = 256 * 1024;

    private readonly List<Chunk> _chunks = [];
    private long _bytes;
    private ChangePlace _current;

    // All changes after this position are retained. Null while the height is unknown.
    private ChangePlace? _complete = ChangePlace.EndOf(Height.Genesis);

    /// <summary>Parses a response; null unless it is a page of results.</summary>
    public static ChangesPage? TryReadPage(ReadOnlySpan<byte> answer)
    {
        var reader = new CanonicalReader(answer);
        var changes = new List<KeyValueChange>();
        var (mark, reached) = (reader.Byte(), new ChangePlace(reader.Int64(), reader.Int32()));
        while (mark == Page && !reader.Failed && reader.Position < answer.Length)
        {
            var place = Read(ref reader, out var key, out var value, out var isRemoval);
            changes.Add(new KeyValueChange(place, key.ToArray(), isRemoval ? null : value.ToArray()));
        }

        return mark != Page || reader.Failed ? null : new ChangesPage(changes, reached == default ? null : reached);
    }

    /// <summary>Sets the position of the command that the next change belongs to.</summary>
    public void Begin(ChangePlace place)
    {
        _current = place;
        _complete ??= place with { Position = place.Position - 1 };
    }

    /// <summary>Drops all changes, after the entries have changed in an unknown way.</summary>
    public void Forget()
    {
        _chunks.Clear();
        (_bytes, _complete) = (0, null);
    }

    public void Restart(Height height)
    {
        Forget();
        _complete = ChangePlace.EndOf(height);
    }

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isRemoval)
    {
        if (_complete is null)
            return;
        var length = HeadBytes + key.Length + value.Length;
        var chunk = _chunks is [.., var last] && last.Used + length <= last.Bytes.Length ? last : AddChunk(length);
        var bytes = chunk.Bytes.AsSpan(chunk.Used, length);
        var writer = new CanonicalWriter(bytes);
        writer.Int64(_current.Height);
        writer.Int32(_current.Position);
        writer.Int32(key.Length);
        writer.Int32(isRemoval ? -1 : value.Length);
        key.CopyTo(bytes[HeadBytes..]);
        value.CopyTo(bytes[(HeadBytes + key.Length)..]);
        (chunk.Used, chunk.Last) = (chunk.Used + length, _current);
    }

    /// <summary>
    /// Writes a marker byte, the position reached if the page of results is full (12 bytes; otherwise 0), and the changes that match the
    /// prefix.
    /// </summary>
    public void WritePage(ChangesQuery query, IBufferWriter<byte> page)
    {
        if (_complete?.IsAfter(query.After) != false)
        {
            page.Write([Gone]);
            return;
        }

        var changes = new ArrayBufferWriter<byte>();
        var reached = Collect(query, changes);
        var writer = new CanonicalWriter(page.GetSpan(1 + 8 + 4));
        writer.Byte(Page);
        writer.Int64(reached.Height);
        writer.Int32(reached.Position);
        page.Advance(writer.Length);
        page.Write(changes.WrittenSpan);
    }

    private static ChangePlace Read(
        scoped ref CanonicalReader reader, out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value, out bool isRemoval)
    {
        var (place, keyLength, valueLength) = (new ChangePlace(reader.Int64(), reader.Int32()), reader.Int32(), reader.Int32());
        isRemoval = valueLength < 0;
        key = reader.Take(keyLength);
        value = reader.Take(Math.Max(0, valueLength));
        return place;
    }

    private ChangePlace Collect(ChangesQuery query, ArrayBufferWriter<byte> changes)
    {
        var seen = 0;
        foreach (var chunk in _chunks.SkipWhile(chunk => !chunk.Last.IsAfter(query.After)))
        {
            var reader = new CanonicalReader(chunk.Bytes);
            for (var start = 0; start < chunk.Used; start = reader.Position)
            {
                var place = Read(ref reader, out var key, out _, out _);
                if (place.Height > query.UpTo)
                    return default;
                if (!place.IsAfter(query.After))
                    continue;
                if (key.StartsWith(query.Prefix))
                    changes.Write(chunk.Bytes.AsSpan(start..reader.Position));
                if ((seen += reader.Position - start) >= PageBytes)
                    return place;
            }
        }

        return default;
    }

    private Chunk AddChunk(int length)
    {
        // Chunks start small, so that small stores use little memory. At the size limit, the oldest chunk is reused.
        var size = Math.Max(length, (int)Math.Min(_bytes, ChunkBytes));
        byte[] free = [];
        while (_bytes + size > MaxBytes && _chunks is [var oldest, ..])
        {
            (free, _complete, _bytes) = (oldest.Bytes, oldest.Last, _bytes - oldest.Bytes.Length);
            _chunks.RemoveAt(0);
        }

        _chunks.Add(new Chunk(free.Length == size ? free : GC.AllocateUninitializedArray<byte>(size)));
        _bytes += size;
        return _chunks[^1];
    }

    private sealed class Chunk(byte[] bytes)
    {
        public byte[] Bytes => bytes;

        public int Used { get; set; }

        public ChangePlace Last { get; set; }
    }
}
