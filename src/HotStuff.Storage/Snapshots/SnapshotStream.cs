namespace HotStuff.Storage;

/// <summary>Streams a snapshot, buffering one chunk.</summary>
internal sealed class SnapshotStream : Stream
{
    private readonly Func<int, ReadOnlyMemory<byte>?> _readChunk;
    private readonly SnapshotManifest _manifest;
    private ReadOnlyMemory<byte> _piece;
    private int _next;

    // Bytes to skip in the next chunk.
    private int _skipped;

    internal SnapshotStream(ISnapshotStore store, SnapshotManifest manifest, long start)
        : this(chunk => store.ReadChunk(manifest.Digest, chunk) is { } bytes ? bytes : default(ReadOnlyMemory<byte>?), manifest, start)
    {
    }

    /// <summary><paramref name="readChunk"/> is called for consecutive chunks, and returns null for a corrupt one.</summary>
    internal SnapshotStream(Func<int, ReadOnlyMemory<byte>?> readChunk, SnapshotManifest manifest, long start)
    {
        _readChunk = readChunk;
        _manifest = manifest;
        _next = (int)(start / manifest.ChunkBytes);
        _skipped = (int)(start % manifest.ChunkBytes);
    }

    /// <summary>Whether a chunk was corrupt or unreadable.</summary>
    public bool IsBroken { get; private set; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => _manifest.Size;

    public override long Position
    {
        get => Math.Min(_manifest.Size, _manifest.StartOf(_next) + _skipped) - _piece.Length;
        set => throw new NotSupportedException();
    }

    /// <inheritdoc/>
    /// <exception cref="InvalidDataException">The next chunk is corrupt or unreadable.</exception>
    public override int Read(Span<byte> buffer)
    {
        if (_piece.IsEmpty)
        {
            if (_next >= _manifest.Chunks.Length)
                return 0;
            _piece = (_readChunk(_next) ?? throw Broken())[_skipped..];
            _next++;
            _skipped = 0;
        }

        var length = Math.Min(buffer.Length, _piece.Length);
        _piece.Span[..length].CopyTo(buffer);
        _piece = _piece[length..];
        return length;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private InvalidDataException Broken()
    {
        IsBroken = true;
        return new InvalidDataException($"Piece {_next} of {_manifest} is damaged, or cannot be read.");
    }
}
