using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>The file that a node appends to. Writes to a handle succeed even if the file was deleted, so it also checks its path.</summary>
internal sealed class OpenArchiveFile : IDisposable
{
    private const int CopyBytes = 64 * 1024;

    // The fsyncs of votes would wait behind one large fsync.
    private const int FlushBytes = 8 * 1024 * 1024;

    private readonly ArchiveDisk _disk;
    private readonly FileStream _stream;
    private readonly RecordFile _records;
    private readonly (long, long)? _inode;
    private bool _isDirty;

    public OpenArchiveFile(ArchiveFile name, FileMode mode, ArchiveDisk disk)
    {
        (Name, _disk) = (name, disk);
        _stream = disk.Open(name.Path, mode);
        _records = new RecordFile(_stream, name.Path, ArchiveFile.FileType);
        _inode = FileStatus.InodeOf(name.Path);
        Length = _stream.Length;
    }

    public ArchiveFile Name { get; }

    /// <summary>The length that the file has unless another process has changed it.</summary>
    public long Length { get; private set; }

    public void Begin(ChainId chain)
    {
        _records.Begin(chain);
        (Length, _isDirty) = (_records.Start, true);
    }

    /// <summary>
    /// Makes the disk hold what a read returns. After a failed fsync, the page cache has bytes that no later fsync would write
    /// (<see cref="DurableFile"/>), and nothing tells the next process which ones.
    /// </summary>
    public void WriteAgain()
    {
        var buffer = new byte[CopyBytes];
        for (var offset = 0L; offset < Length; offset += CopyBytes)
        {
            var piece = buffer.AsSpan(0, (int)Math.Min(CopyBytes, Length - offset));
            _stream.ReadExactly(piece);
            _stream.Position = offset;
            _stream.Write(piece);
            if (_stream.Position % FlushBytes == 0 || _stream.Position == Length)
                _disk.Flush(_stream);
        }
    }

    public void Truncate(long length)
    {
        _stream.SetLength(length);
        (Length, _isDirty) = (length, true);
    }

    public void Append(RecordKind kind, ReadOnlySpan<byte> content)
    {
        if (!_isDirty)
            RequireInPlace();
        _records.Append(kind, content);
        (Length, _isDirty) = (Length + RecordFile.FramingBytes + content.Length, true);
    }

    /// <summary>On return, all records are on disk under the file's path.</summary>
    public void Flush()
    {
        if (_isDirty)
            _disk.Flush(_stream);
        _isDirty = false;
        RequireInPlace();
    }

    public void Dispose() => _stream.Dispose();

    private void RequireInPlace()
    {
        var found = new FileInfo(Name.Path);
        if (found.Exists && found.Length == Length && FileStatus.InodeOf(Name.Path) == _inode)
            return;
        throw new IOException(
            $"another process has moved, deleted or changed {found.Name}. Keep any copy of that file, move only .blocks files from now on, "
            + "and start the node again");
    }
}
