using Microsoft.Win32.SafeHandles;

namespace HotStuff.Storage;

/// <summary>
/// Records the last fsynced sequence number. RocksDB mistakes a corrupt length for a torn tail and silently drops later writes; this number
/// detects that. Thread-safe.
/// </summary>
/// <remarks>
/// The file (log.flushed), big-endian: number (8), complement (8). The file itself is never fsynced, so after a power loss it may miss some
/// lost writes.
/// </remarks>
internal sealed class FlushedLog : IDisposable
{
    private const string FileName = "log.flushed";

    private readonly Lock _lock = new();
    private readonly SafeFileHandle? _file;
    private ulong _flushed;

    /// <exception cref="StoreException">A write after <paramref name="found"/> was fsynced.</exception>
    public FlushedLog(string directory, ulong found)
    {
        var path = Path.Combine(directory, FileName);
        try
        {
            _file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
            _flushed = (ulong)(DurableFile.ReadMark(_file) ?? 0);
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
            try
            {
                DurableFile.WriteMark(_file, (long)flushed);
            }
            catch (IOException)
            {
                // A stale number only weakens the detection of lost writes. The next write reports a full disk.
            }
        }
    }

    public void Dispose() => _file?.Dispose();
}
