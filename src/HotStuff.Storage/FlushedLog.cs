using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;

namespace HotStuff.Storage;

/// <summary>
/// Records the last flushed sequence number. RocksDB mistakes a corrupt length for a torn tail and silently drops later writes; this number
/// detects that. Thread-safe.
/// </summary>
/// <remarks>
/// The file (log.flushed), big-endian: number (8), complement (8). It is never flushed itself, so after power loss it may detect less.
/// </remarks>
internal sealed class FlushedLog : IDisposable
{
    private const string FileName = "log.flushed";
    private const int FileBytes = 16;

    private readonly Lock _lock = new();
    private readonly SafeFileHandle? _file;
    private ulong _flushed;

    /// <exception cref="StoreException">A write after <paramref name="found"/> was flushed.</exception>
    public FlushedLog(string directory, ulong found)
    {
        var path = Path.Combine(directory, FileName);
        try
        {
            _file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
            _flushed = Read(_file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The database reports an unwritable directory.
        }

        if (_flushed <= found)
            return;
        _file?.Dispose();
        throw StoreErrors.LostWrites(directory, _flushed, found);
    }

    public void Note(ulong flushed)
    {
        if (_file is null)
            return;
        lock (_lock)
        {
            if (flushed <= _flushed)
                return;
            _flushed = flushed;
            Span<byte> bytes = stackalloc byte[FileBytes];
            BinaryPrimitives.WriteUInt64BigEndian(bytes, flushed);
            BinaryPrimitives.WriteUInt64BigEndian(bytes[8..], ~flushed);
            try
            {
                RandomAccess.Write(_file, bytes, 0);
            }
            catch (IOException)
            {
                // A stale number only detects less. The next write reports a full disk.
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _file?.Dispose();

    private static ulong Read(SafeFileHandle file)
    {
        Span<byte> bytes = stackalloc byte[FileBytes];
        if (RandomAccess.Read(file, bytes, 0) != FileBytes)
            return 0;
        var flushed = BinaryPrimitives.ReadUInt64BigEndian(bytes);
        return BinaryPrimitives.ReadUInt64BigEndian(bytes[8..]) == ~flushed ? flushed : 0;
    }
}
