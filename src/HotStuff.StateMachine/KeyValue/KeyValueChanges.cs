using System.Buffers;
using System.Buffers.Binary;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>The position of a command in the chain.</summary>
internal readonly record struct ChangePlace(long Height, int Position)
{
    public static ChangePlace EndOf(Height height) => new(height.Number, int.MaxValue);

    public bool IsAfter(ChangePlace other) => Height > other.Height || (Height == other.Height && Position > other.Position);
}

/// <summary>A block that changed a key. Its history is the start of its id, which depends on all earlier blocks; 0 if unknown.</summary>
internal readonly record struct ChangedBlock(long Height, long History);

/// <summary>A key's new value, which is null if the key was deleted, and the <see cref="ChangedBlock.History"/> of its block.</summary>
internal sealed record KeyValueChange(ChangePlace Place, long History, byte[] Key, byte[]? Value);

/// <summary>
/// One page of results from the change feed. If the page is full, Reached is the position up to which it has scanned. Reached is null if
/// the page has all changes up to the requested height. Last is the value for the next query.
/// </summary>
internal sealed record ChangesPage(IReadOnlyList<KeyValueChange> Changes, ChangePlace? Reached, ChangedBlock Last);

/// <summary>
/// A change feed query. Last is the last block up to After that changed any key, if the client knows it. Encoding: the operation, last
/// known height (8) and position (4), complement of the highest height (8), prefix, Last (16). A topic has zeros, and ends with the prefix.
/// </summary>
internal sealed record ChangesQuery(byte[] Prefix, ChangePlace After, long UpTo, ChangedBlock Last = default)
{
    private const int HeadBytes = 1 + 8 + 4 + 8;
    private const int LastBytes = 8 + 8;

    public static byte[] TopicOf(byte[] prefix) => [(byte)KeyValueOperation.Changes, .. new byte[HeadBytes - 1], .. prefix];

    public static ChangesQuery? TryRead(ReadOnlySpan<byte> query)
    {
        if (query.Length < HeadBytes || query[0] != (byte)KeyValueOperation.Changes)
            return null;
        var reader = new CanonicalReader(query[1..]);
        var after = new ChangePlace(reader.Int64(), reader.Int32());
        var upTo = reader.Int64();
        var length = query.Length - HeadBytes - (upTo < 0 ? LastBytes : 0);
        if (length is < 0 or > KeyValueCommand.MaxKeyBytes)
            return null;
        var prefix = reader.Take(length).ToArray();
        return upTo < 0 ? new(prefix, after, ~upTo, new ChangedBlock(reader.Int64(), reader.Int64())) : new(prefix, after, upTo);
    }

    public byte[] Write()
    {
        var bytes = new byte[HeadBytes + Prefix.Length + LastBytes];
        var writer = new CanonicalWriter(bytes);
        writer.Byte((byte)KeyValueOperation.Changes);
        writer.Int64(After.Height);
        writer.Int32(After.Position);
        writer.Int64(~UpTo);
        writer.Bytes(Prefix);
        writer.Int64(Last.Height);
        writer.Int64(Last.History);
        return bytes;
    }
}

/// <summary>
/// The change feed of a key-value store, which holds its latest changes. They are not part of the replicated state, but all replicas that
/// still have the requested changes return the same bytes.
/// </summary>
/// <remarks>A change is encoded as height (8), position (4), key length (4), value length (4; -1 for a deletion), key, value.</remarks>
internal sealed class KeyValueChanges
{
    /// <summary>
    /// The response of a replica that lacks some of the requested changes. No <see cref="KeyValueStatus"/> has this value.
    /// </summary>
    public const byte Gone = 0xff;

    /// <summary>The response of a replica whose changes up to the query's position are not those that the client has seen.</summary>
    public const byte OtherHistory = 0xfc;

    private const byte Page = 0xfd;
    private const int HeadBytes = 8 + 4 + 4 + 4;
    private const long MaxBytes = 64 * 1024 * 1024;
    private const int ChunkBytes = 128 * 1024;

    // Limits the bytes of changes that one query scans, because commands wait meanwhile.
    private const int PageBytes = 256 * 1024;

    private readonly List<Chunk> _chunks = [];
    private long _bytes;
    private ChangePlace _current;
    private BlockId _block;

    // All changes after this position are retained. Null while the height is unknown.
    private ChangePlace? _complete = ChangePlace.EndOf(Height.Genesis);

    /// <inheritdoc cref="IChangeFeed.LastChanged"/>
    public Height LastChanged => new(_chunks is [.., var last] ? last.Last.Height : _complete?.Height ?? long.MaxValue);

    /// <summary>Parses a response; null unless it is a page of results.</summary>
    public static ChangesPage? TryReadPage(ReadOnlySpan<byte> answer)
    {
        var reader = new CanonicalReader(answer);
        var changes = new List<KeyValueChange>();
        var (mark, reached) = (reader.Byte(), new ChangePlace(reader.Int64(), reader.Int32()));
        if (mark != Page)
            return null;
        var last = new ChangedBlock(reader.Int64(), reader.Int64());
        while (!reader.Failed && reader.Position < answer.Length)
        {
            var history = reader.Int64();
            var place = Read(ref reader, out var key, out var value, out var isRemoval);
            changes.Add(new KeyValueChange(place, history, key.ToArray(), isRemoval ? null : value.ToArray()));
        }

        return reader.Failed ? null : new ChangesPage(changes, reached == default ? null : reached, last);
    }

    /// <summary>Sets the position of the command that the next change belongs to.</summary>
    public void Begin(ChangePlace place, BlockId block)
    {
        _current = place;
        _block = block;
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

    /// <summary>Writes the position at which the feed starts, and each chunk's bytes, last position and blocks.</summary>
    public void Save(IBufferWriter<byte> destination)
    {
        if (_complete is not { } start)
            return;
        var writer = new CanonicalWriter(destination.GetSpan(12 + _chunks.Sum(chunk => 20 + (16 * chunk.Blocks.Count) + chunk.Used)));
        writer.Int64(start.Height);
        writer.Int32(start.Position);
        foreach (var chunk in _chunks)
        {
            writer.Int32(chunk.Used);
            writer.Bytes(chunk.Bytes.AsSpan(0, chunk.Used));
            writer.Int64(chunk.Last.Height);
            writer.Int32(chunk.Last.Position);
            writer.Int32(chunk.Blocks.Count);
            foreach (var block in chunk.Blocks)
            {
                writer.Int64(block.Height);
                writer.Int64(block.History);
            }
        }

        destination.Advance(writer.Length);
    }

    /// <summary>Fills an empty feed with the output of <see cref="Save"/>.</summary>
    public void Load(ReadOnlySpan<byte> saved)
    {
        var reader = new CanonicalReader(saved);
        _complete = new ChangePlace(reader.Int64(), reader.Int32());
        while (!reader.Failed && reader.Position < saved.Length)
        {
            var bytes = reader.Take(reader.Int32()).ToArray();
            _chunks.Add(new Chunk(bytes) { Used = bytes.Length, Last = new ChangePlace(reader.Int64(), reader.Int32()) });
            _bytes += bytes.Length;
            for (var blocks = reader.Int32(); blocks > 0 && !reader.Failed; blocks--)
                _chunks[^1].Blocks.Add(new ChangedBlock(reader.Int64(), reader.Int64()));
        }

        if (reader.Failed)
            Forget();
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
        if (chunk.Used == 0 || chunk.Last.Height != _current.Height)
            chunk.Blocks.Add(new ChangedBlock(_current.Height, HistoryOf(_block)));
        (chunk.Used, chunk.Last) = (chunk.Used + length, _current);
    }

    /// <summary>
    /// Writes a marker byte, the position reached if the page of results is full (12 bytes; otherwise 0), the last changed block (16), and
    /// the changes that match the prefix, each after its history (8).
    /// </summary>
    public void WritePage(ChangesQuery query, IBufferWriter<byte> page)
    {
        if (_complete?.IsAfter(query.After) != false)
        {
            page.Write([Gone]);
            return;
        }

        var last = query.Last;
        // Replicas are only known to have executed the blocks up to the highest height of the query.
        if (query.After.Height <= query.UpTo && !TryConfirm(query.After.Height, ref last))
        {
            page.Write([OtherHistory]);
            return;
        }

        var changes = new ArrayBufferWriter<byte>();
        var reached = Collect(query, changes, ref last);
        var writer = new CanonicalWriter(page.GetSpan(1 + 8 + 4 + 8 + 8));
        writer.Byte(Page);
        writer.Int64(reached.Height);
        writer.Int32(reached.Position);
        writer.Int64(last.Height);
        writer.Int64(last.History);
        page.Advance(writer.Length);
        page.Write(changes.WrittenSpan);
    }

    /// <inheritdoc cref="IChangeFeed.WriteNextPage"/>
    public Height? WriteNextPage(byte[] prefix, Height after, IBufferWriter<byte> page)
    {
        var start = ChangePlace.EndOf(after);
        if (_complete?.IsAfter(start) != false || _chunks.Find(chunk => chunk.Last.IsAfter(start)) is not { } first)
            return null;
        var height = first.Blocks.Find(block => block.Height > after.Number).Height;
        WritePage(new ChangesQuery(prefix, start, height), page);
        return new Height(height);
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

    private static long HistoryOf(BlockId block)
    {
        Span<byte> id = stackalloc byte[Digest.Size];
        block.Hash.CopyTo(id);
        return BinaryPrimitives.ReadInt64BigEndian(id) | 1;
    }

    /// <summary>Checks the client's last changed block up to a height, or fills it in if the client knows none.</summary>
    private bool TryConfirm(long height, ref ChangedBlock last)
    {
        var own = _chunks.FindLast(chunk => chunk.Blocks[0].Height <= height)?.Blocks.FindLast(block => block.Height <= height);
        if (last.History == 0)
        {
            last = own ?? default;
            return true;
        }

        // A block from before the retained changes cannot be checked.
        return own is null ? last.Height <= _complete?.Height : own == last;
    }

    private ChangePlace Collect(ChangesQuery query, ArrayBufferWriter<byte> changes, ref ChangedBlock last)
    {
        var seen = 0;
        foreach (var chunk in _chunks.SkipWhile(chunk => !chunk.Last.IsAfter(query.After)))
        {
            var reader = new CanonicalReader(chunk.Bytes);
            var block = 0;
            for (var start = 0; start < chunk.Used; start = reader.Position)
            {
                var place = Read(ref reader, out var key, out _, out _);
                if (place.Height > query.UpTo)
                    return default;
                if (!place.IsAfter(query.After))
                    continue;
                while (chunk.Blocks[block].Height != place.Height)
                    block++;
                last = chunk.Blocks[block];
                if (key.StartsWith(query.Prefix))
                {
                    BinaryPrimitives.WriteInt64BigEndian(changes.GetSpan(sizeof(long)), last.History);
                    changes.Advance(sizeof(long));
                    changes.Write(chunk.Bytes.AsSpan(start..reader.Position));
                }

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

        /// <summary>The blocks that have changes in this chunk, in order.</summary>
        public List<ChangedBlock> Blocks { get; } = [];

        public int Used { get; set; }

        public ChangePlace Last { get; set; }
    }
}
