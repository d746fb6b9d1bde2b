using System.Buffers;

namespace HotStuff.Storage;

/// <summary>A complete stored snapshot.</summary>
/// <param name="Manifest">Its manifest.</param>
/// <param name="Certificate">Checkpoint certificate, if known.</param>
internal sealed record StoredSnapshot(SnapshotManifest Manifest, CheckpointCertificate? Certificate)
{
    /// <summary>Last included block's height.</summary>
    public Height Height => Manifest.Height;
}

/// <summary>
/// Storage for complete snapshots and one partial download. Corrupt snapshots count as missing, since they are replaceable. Thread-safe;
/// chunk I/O is slow.
/// </summary>
internal interface ISnapshotStore
{
    /// <summary>Complete snapshots, lowest first.</summary>
    IReadOnlyList<StoredSnapshot> All { get; }

    /// <summary>Durably stores a local snapshot, replacing any of the same height.</summary>
    /// <exception cref="StoreException">Writing failed; existing snapshots remain.</exception>
    StoredSnapshot Write(SnapshotManifest manifest, ReadOnlySequence<byte> contents);

    /// <summary>
    /// Starts streaming a local snapshot ending at <paramref name="block"/>, to replace any of the same height. Abandons any unfinished
    /// one.
    /// </summary>
    ISnapshotWriter Begin(Block block, int chunkBytes) => new BufferedSnapshotWriter(this, block, chunkBytes);

    /// <summary>Attaches a certificate to its snapshot, if present.</summary>
    void Certify(CheckpointCertificate certificate);

    /// <summary>Reads a chunk; null if absent, unreadable or corrupt. Corruption deletes the snapshot.</summary>
    byte[]? ReadChunk(Digest snapshot, int chunk);

    /// <summary>Like <see cref="ReadChunk"/>, but throws an error of the file system, which says nothing about the chunk.</summary>
    internal byte[]? ReadChunkOrThrow(Digest snapshot, int chunk) => ReadChunk(snapshot, chunk);

    /// <summary>Opens a stream that verifies each chunk; null if absent.</summary>
    SnapshotStream? Open(Digest snapshot) => Open(snapshot, 0);

    /// <summary>Opens a stream at an offset, 0 to the snapshot's size.</summary>
    SnapshotStream? Open(Digest snapshot, long start) =>
        All.FirstOrDefault(one => one.Manifest.Digest == snapshot) is { } found ? new SnapshotStream(this, found.Manifest, start) : null;

    /// <summary>Starts or resumes a download, abandoning any other.</summary>
    IPartialSnapshot Fetch(SnapshotManifest manifest, CheckpointCertificate certificate);

    /// <summary>Deletes snapshots below a height.</summary>
    void Prune(Height below);

    /// <summary>Deletes a snapshot, if present.</summary>
    void Remove(Digest snapshot);
}

/// <summary>Writer of a local snapshot. Not thread-safe.</summary>
internal interface ISnapshotWriter : IDisposable
{
    /// <summary>Bytes written.</summary>
    long Size { get; }

    /// <summary>Appends bytes.</summary>
    /// <exception cref="StoreException">Writing failed; existing snapshots remain.</exception>
    void Write(ReadOnlySequence<byte> bytes);

    /// <summary>Completes the snapshot durably.</summary>
    /// <exception cref="StoreException">Writing failed; existing snapshots remain.</exception>
    StoredSnapshot Complete();
}

/// <summary>A snapshot download, resumable after crashes. Not thread-safe.</summary>
internal interface IPartialSnapshot : IDisposable
{
    /// <summary>Expected manifest.</summary>
    SnapshotManifest Manifest { get; }

    /// <summary>Missing chunks, in order.</summary>
    IEnumerable<int> Missing { get; }

    /// <summary>Stores a chunk; false unless it matches the manifest.</summary>
    bool Add(int chunk, ReadOnlySpan<byte> bytes);

    /// <summary>Completes the snapshot durably. Requires all chunks.</summary>
    StoredSnapshot Complete();
}

/// <summary>Buffers a snapshot for stores without streaming writes.</summary>
internal sealed class BufferedSnapshotWriter(ISnapshotStore store, Block block, int chunkBytes) : ISnapshotWriter
{
    private readonly ArrayBufferWriter<byte> _contents = new();

    public long Size => _contents.WrittenCount;

    public void Write(ReadOnlySequence<byte> bytes)
    {
        foreach (var memory in bytes)
            _contents.Write(memory.Span);
    }

    public StoredSnapshot Complete()
    {
        var contents = new ReadOnlySequence<byte>(_contents.WrittenMemory);
        return store.Write(SnapshotManifest.Of(block, contents, chunkBytes), contents);
    }

    public void Dispose()
    {
    }
}
