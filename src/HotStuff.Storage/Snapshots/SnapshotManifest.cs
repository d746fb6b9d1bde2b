using System.Buffers;
using System.Security.Cryptography;

namespace HotStuff.Storage;

/// <summary>
/// Digests of a snapshot's chunks (<see cref="ProtocolLimits.SnapshotChunkBytes"/>), making each verifiable alone. Replicas sign its
/// <see cref="Digest"/>.
/// </summary>
internal sealed class SnapshotManifest
{
    /// <summary>Largest snapshot that fits one array.</summary>
    public const int MaxBytes = int.MaxValue - 64;

    // An 8 MiB manifest: 64 GiB in 256 KiB chunks.
    private const long MaxChunks = 262_144;

    // Chunk sizes for the smallest and largest block limits.
    private const int MinChunkBytes = 1024;
    private const int MaxChunkBytes = 256 * 1024;

    private const int Header = 1 + 19 + 8 + Digest.Size + 8 + 4;

    private SnapshotManifest(Height height, BlockId block, long size, int chunkBytes, ImmutableArray<Digest> chunks)
    {
        Height = height;
        Block = block;
        Size = size;
        ChunkBytes = chunkBytes;
        Chunks = chunks;
        Encoded = Encode();
        Digest = Digest.Of(Encoded.Span);
    }

    /// <summary>Last included block's height, at least 1.</summary>
    public Height Height { get; }

    /// <summary>Last included block.</summary>
    public BlockId Block { get; }

    /// <summary>Snapshot bytes, 1 to <see cref="MaxSize"/>.</summary>
    public long Size { get; }

    /// <summary>Bytes per chunk, except the last.</summary>
    public int ChunkBytes { get; }

    /// <summary>SHA-256 of each chunk, in order.</summary>
    public ImmutableArray<Digest> Chunks { get; }

    /// <summary>SHA-256 of <see cref="Encode"/>.</summary>
    public Digest Digest { get; }

    /// <summary>Cached, because peers request the manifest piece by piece, and it may take megabytes.</summary>
    internal ReadOnlyMemory<byte> Encoded { get; }

    internal static int MaxStoredBytes => MaxEncodedBytes(MinChunkBytes);

    private static ReadOnlySpan<byte> Tag => "hotstuff/snapshot/1"u8;

    /// <summary>Computes the manifest of a nonempty snapshot ending at <paramref name="block"/>.</summary>
    public static SnapshotManifest Of(Block block, ReadOnlySequence<byte> contents, int chunkBytes)
    {
        ArgumentOutOfRangeException.ThrowIfZero(contents.Length, nameof(contents));
        var chunks = new ChunkDigests(chunkBytes);
        foreach (var memory in contents)
            chunks.Add(memory.Span);
        return Of(block, chunks);
    }

    /// <summary>The largest snapshot under these limits.</summary>
    public static long MaxSize(ProtocolLimits limits) => MaxSizeIn(limits.SnapshotChunkBytes);

    /// <summary>A chunk's byte offset.</summary>
    public long StartOf(int chunk) => (long)chunk * ChunkBytes;

    /// <summary>A chunk's byte length.</summary>
    public int LengthOf(int chunk) => (int)Math.Min(ChunkBytes, Size - StartOf(chunk));

    /// <summary>Whether the bytes match the chunk.</summary>
    public bool IsChunk(int chunk, ReadOnlySpan<byte> bytes) =>
        (uint)chunk < (uint)Chunks.Length && bytes.Length == LengthOf(chunk) && Digest.Of(bytes) == Chunks[chunk];

    /// <summary>Maximum manifest bytes under these limits.</summary>
    public static int MaxEncodedBytes(ProtocolLimits limits) => MaxEncodedBytes(limits.SnapshotChunkBytes);

    /// <summary>Encodes tag "hotstuff/snapshot/1", height (8), block (32), length (8), chunk bytes (4), digests.</summary>
    public byte[] Encode()
    {
        var buffer = new byte[Header + (Chunks.Length * Digest.Size)];
        var writer = new CanonicalWriter(buffer);
        writer.Tag(Tag);
        writer.Int64(Height.Number);
        writer.Digest(Block.Hash);
        writer.Int64(Size);
        writer.Int32(ChunkBytes);
        foreach (var chunk in Chunks)
            writer.Digest(chunk);
        return buffer;
    }

    /// <summary>Decodes untrusted bytes; null unless canonical under these limits.</summary>
    public static SnapshotManifest? TryDecode(ReadOnlySpan<byte> encoded, ProtocolLimits limits) =>
        TryDecode(encoded) is { } manifest && manifest.ChunkBytes == limits.SnapshotChunkBytes ? manifest : null;

    /// <summary>Decodes a manifest of any epoch.</summary>
    internal static SnapshotManifest? TryDecode(ReadOnlySpan<byte> encoded)
    {
        var reader = new CanonicalReader(encoded);
        var tagged = reader.HasTag(Tag);
        var height = new Height(reader.Int64());
        var block = new BlockId(reader.Digest());
        var length = reader.Int64();
        var chunkBytes = reader.Int32();
        if (!tagged || reader.Failed || height < Height.Genesis.Next || chunkBytes is < MinChunkBytes or > MaxChunkBytes
            || length < 1 || length > MaxSizeIn(chunkBytes))
        {
            return null;
        }

        // Check the claimed count before allocating.
        var count = (length + chunkBytes - 1) / chunkBytes;
        if (reader.Remaining != count * Digest.Size)
            return null;
        var chunks = ImmutableArray.CreateBuilder<Digest>((int)count);
        for (var i = 0; i < count; i++)
            chunks.Add(reader.Digest());
        return new SnapshotManifest(height, block, length, chunkBytes, chunks.MoveToImmutable());
    }

    private static long MaxSizeIn(int chunkBytes) => Math.Max(MaxBytes, MaxChunks * chunkBytes);

    private static int MaxEncodedBytes(int chunkBytes) => Header + (int)(((MaxSizeIn(chunkBytes) / chunkBytes) + 1) * Digest.Size);

    internal static SnapshotManifest Of(Block block, ChunkDigests chunks) =>
        new(block.Height, block.Id, chunks.Size, chunks.ChunkBytes, chunks.Finish());

    public override string ToString() => $"snapshot {Height} of {Size} bytes";
}

/// <summary>Hashes a snapshot's chunks incrementally.</summary>
internal sealed class ChunkDigests(int chunkBytes) : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly ImmutableArray<Digest>.Builder _done = ImmutableArray.CreateBuilder<Digest>();
    private int _length;

    public int ChunkBytes => chunkBytes;

    public long Size { get; private set; }

    public void Add(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var next = bytes[..Math.Min(bytes.Length, chunkBytes - _length)];
            _hash.AppendData(next);
            _length += next.Length;
            Size += next.Length;
            bytes = bytes[next.Length..];
            if (_length == chunkBytes)
                EndChunk();
        }
    }

    public ImmutableArray<Digest> Finish()
    {
        if (_length > 0)
            EndChunk();
        return _done.ToImmutable();
    }

    public void Dispose() => _hash.Dispose();

    private void EndChunk()
    {
        Span<byte> digest = stackalloc byte[Digest.Size];
        _hash.GetHashAndReset(digest);
        _done.Add(new Digest(digest));
        _length = 0;
    }
}
