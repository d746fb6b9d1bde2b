using System.IO.Compression;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>The content of a backup in a gzip file. It seeks in a temporary file, and owns neither of the two.</summary>
/// <remarks>
/// It decompresses only as far as it is read, and <see cref="BackupReader"/> verifies each record before it goes on. So a hostile file
/// takes the space of its certified data, and of at most two more records.
/// </remarks>
internal sealed class CompressedBackup(Stream source, string name, NewFile spool) : Stream
{
    /// <summary>The <see cref="Length"/> until a read has reached the end.</summary>
    public const long UnknownLength = long.MaxValue;

    // Higher levels take up to twice as long, and save 6% of stored responses.
    private const int Level = 2;
    private const int BufferBytes = 64 * 1024;

    private readonly GZipStream _gzip = new(source, CompressionMode.Decompress, leaveOpen: true);
    private readonly byte[] _buffer = new byte[BufferBytes];
    private long _spooled;
    private bool _hasEnded;

    public static ReadOnlySpan<byte> Magic => [0x1f, 0x8b];

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length => _hasEnded ? _spooled : UnknownLength;

    public override long Position { get; set; }

    /// <summary>Looks at the start of a file that has just been opened, and rewinds it.</summary>
    public static bool Is(Stream file)
    {
        var isCompressed = file.ReadByte() == Magic[0] && file.ReadByte() == Magic[1];
        file.Position = 0;
        return isCompressed;
    }

    public static void Compress(Stream backup, NewFile destination, WorkProgress progress)
    {
        using var gzip = new GZipStream(destination.Stream, new ZLibCompressionOptions { CompressionLevel = Level }, leaveOpen: true);
        var buffer = new byte[BufferBytes];
        backup.Position = 0;
        while (backup.Read(buffer) is > 0 and var count)
        {
            gzip.Write(buffer, 0, count);
            destination.FlushIfDue();
            progress.Bytes("compressed", backup.Position, backup.Length);
        }
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <exception cref="StoreException">The file is damaged, or has ended: a whole backup is never read past its last record.</exception>
    public override int Read(Span<byte> buffer)
    {
        // One more byte shows whether these are the last.
        while (!_hasEnded && _spooled <= Position + buffer.Length)
            SpoolMore();
        if (Position >= _spooled && !buffer.IsEmpty)
            throw new StoreException($"{name} is truncated after {source.Length} bytes");
        spool.Stream.Position = Position;
        var count = spool.Stream.Read(buffer);
        Position += count;
        return count;
    }

    public override long Seek(long offset, SeekOrigin origin) =>
        origin == SeekOrigin.Begin ? Position = offset : throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush()
    {
    }

    protected override void Dispose(bool disposing)
    {
        _gzip.Dispose();
        base.Dispose(disposing);
    }

    private void SpoolMore()
    {
        try
        {
            var count = _gzip.Read(_buffer);
            spool.Stream.Position = _spooled;
            spool.Stream.Write(_buffer, 0, count);
            spool.FlushIfDue();
            (_spooled, _hasEnded) = (_spooled + count, count == 0);
        }
        catch (InvalidDataException problem)
        {
            throw new StoreException($"{name} is damaged or altered before byte {source.Position}: it cannot be decompressed", problem);
        }
    }
}
