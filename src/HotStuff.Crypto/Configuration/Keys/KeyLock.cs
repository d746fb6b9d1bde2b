using Microsoft.Win32.SafeHandles;

namespace HotStuff.Crypto;

/// <summary>
/// Stops two local processes from using one key file, which would cause equivocation. Locks a sibling file until disposal or process exit.
/// The lock file is never deleted, because another process may be about to lock it. Copies of the key file have separate locks.
/// </summary>
internal sealed class KeyLock : IDisposable
{
    private const string Ending = ".lock";
    private const int ReadOnlyFileSystem = 30;

    private readonly SafeFileHandle? _file;

    private KeyLock(SafeFileHandle? file) => _file = file;

    /// <summary>Whether the lock is held. False for piped keys and inaccessible lock files, as on read-only mounts.</summary>
    public bool IsHeld => _file is { IsClosed: false };

    /// <summary>Locks a key file, following symbolic links.</summary>
    /// <exception cref="ConfigurationProblemException">The key file is locked or missing, or the disk is full.</exception>
    public static KeyLock Acquire(string keyFile)
    {
        try
        {
            if (ConfigurationFile.IsPipe(keyFile))
                return new KeyLock(null);
            // Given a bare file name, .NET would resolve a relative link against the root directory.
            var full = Path.GetFullPath(keyFile);
            var path = (File.ResolveLinkTarget(full, returnFinalTarget: true)?.FullName ?? full) + Ending;
            // Read access suffices to lock another user's file.
            return new KeyLock(TryOpen(keyFile, path, FileAccess.ReadWrite) ?? TryOpen(keyFile, path, FileAccess.Read));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            throw new ConfigurationProblemException($"{keyFile}: cannot lock the file: {FileErrors.CauseOf(keyFile, e)}", e);
        }
    }

    public void Dispose() => _file?.Dispose();

    /// <summary>Null if access is denied.</summary>
    private static SafeFileHandle? TryOpen(string keyFile, string path, FileAccess access)
    {
        try
        {
            return File.OpenHandle(path, FileMode.OpenOrCreate, access, FileShare.None);
        }
        catch (UnauthorizedAccessException)
        {
            return null;
        }
        catch (IOException e) when (e.HResult == ReadOnlyFileSystem)
        {
            return null;
        }
        catch (IOException e) when (FileErrors.IsLocked(e))
        {
            throw new ConfigurationProblemException(
                $"{keyFile}: another process on this machine uses this key ({path} is locked): "
                + "stop that process, or use another replica's key file",
                e);
        }
    }
}
