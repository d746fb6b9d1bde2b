using HotStuff.Storage;
using Microsoft.Win32.SafeHandles;

namespace HotStuff.Cluster;

/// <summary>Locks an archive's directory, and ties it to one data directory by a random id that both hold.</summary>
/// <remarks>
/// Only the id tells an archive whose files are in cold storage from the empty mount point of a missing volume. The id and the lock are
/// hidden files, so that they stay when <c>archive/*</c> is moved.
/// </remarks>
internal sealed class ArchiveDirectory : IDisposable
{
    private readonly string _idFile;
    private readonly string _expectedIdFile;
    private readonly SafeFileHandle _lock;
    private readonly string _id;
    private bool _isClaimed;

    /// <exception cref="StoreException">The archive is in use or inaccessible, or is not the one that the data directory knows.</exception>
    public ArchiveDirectory(string path, string dataDirectory, HostRuntime runtime, ArchiveDisk disk)
    {
        FullName = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        _idFile = Path.Combine(FullName, ".id");
        _expectedIdFile = Path.GetFullPath(Path.Combine(dataDirectory, "archive.id"));
        Disk = disk;
        try
        {
            // The id begins with the path, because an operator who sets another path wants another archive.
            var expected = TryRead(_expectedIdFile);
            _isClaimed = expected?.StartsWith(FullName + "\n", StringComparison.Ordinal) == true;
            _id = _isClaimed ? expected! : $"{FullName}\n{Convert.ToHexStringLower(runtime.RandomBytes(16))}\n";
            RequireInPlace();
            Directory.CreateDirectory(FullName);
            _lock = File.OpenHandle(Path.Combine(FullName, ".lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e) when (FileErrors.IsLocked(e))
        {
            throw new StoreException($"the archive in {FullName} is in use by another node: give each node a directory of its own", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unwritable(e);
        }
    }

    public string FullName { get; }

    public ArchiveDisk Disk { get; }

    /// <summary>Makes the archive this data directory's. A new or restored data directory may thus continue any archive.</summary>
    public void Claim()
    {
        if (_isClaimed)
            return;
        Disk.Replace(_idFile, _id);
        Disk.Replace(_expectedIdFile, _id);
        _isClaimed = true;
    }

    /// <exception cref="StoreException">The path no longer leads to the claimed archive.</exception>
    public void RequireInPlace()
    {
        var found = TryRead(_idFile);
        if (!_isClaimed || found == _id)
            return;
        throw new StoreException(
            $"{FullName} is not the archive that this node has written: "
            + (found is null ? "it has no file .id" : "it is another volume, or another node has written to it")
            + $". Mount the archive's volume, or remove {_expectedIdFile} to continue in this directory, which may lack earlier blocks");
    }

    /// <summary>The error of a write. If it stops the node, it also says what to do.</summary>
    public StoreException Unwritable(Exception cause, bool stopsNode = true) => new(
        $"the archive in {FullName} cannot be written: {cause.Message}"
        + (stopsNode && FileErrors.RemedyFor(cause) is { } remedy ? $"; {remedy}, then start again" : ""),
        cause);

    public void Dispose() => _lock.Dispose();

    private static string? TryRead(string path) => File.Exists(path) ? File.ReadAllText(path) : null;
}
