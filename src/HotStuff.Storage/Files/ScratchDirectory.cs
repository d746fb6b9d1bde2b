namespace HotStuff.Storage;

/// <summary>A private directory for unfinished work. If its process is killed, the next one removes it.</summary>
internal sealed class ScratchDirectory : IDisposable
{
    private const string Prefix = "hotstuff-scratch-";
    private const string LockName = "hotstuff.lock";

    private readonly FileStream _lock;

    private ScratchDirectory(string path, FileStream held) => (Path, _lock) = (path, held);

    public string Path { get; }

    /// <summary>Creates one in the temporary directory, and removes the abandoned ones there.</summary>
    public static ScratchDirectory Create() => In(System.IO.Path.GetTempPath());

    /// <summary>Creates one in <paramref name="parent"/>, and removes the abandoned ones there.</summary>
    public static ScratchDirectory In(string parent)
    {
        // First, because the leftovers may have filled the disk.
        Sweep(parent);
        return At(System.IO.Path.Combine(System.IO.Path.GetFullPath(parent), Prefix + System.IO.Path.GetRandomFileName()));
    }

    public static ScratchDirectory At(string path)
    {
        try
        {
            PrivateFiles.CreateDirectory(path);
            var held = WorkLock.Take(LockOf(path), FileMode.CreateNew);
            // See WorkLock.IsJustCreated. A length needs no free space.
            WorkLock.TryCleanUp(() => held.SetLength(1));
            return new ScratchDirectory(path, held);
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            WorkLock.TryCleanUp(() => Directory.Delete(path));
            throw new IOException($"{path}: cannot create the directory: {FileErrors.CauseOf(LockOf(path), problem)}", problem);
        }
    }

    /// <summary>Takes over the directory of a process that has ended. Null if it is in use, or is no scratch directory.</summary>
    public static ScratchDirectory? TakeAbandoned(string path) =>
        new DirectoryInfo(path).LinkTarget is null && WorkLock.TakeAbandoned(LockOf(path)) is { } held ? new(path, held) : null;

    /// <summary>Removes this user's abandoned scratch directories. Another user could swap a folder for a link meanwhile.</summary>
    public static void Sweep(string parent) => WorkLock.TryCleanUp(() =>
    {
        foreach (var path in Directory.GetDirectories(parent, Prefix + "*"))
        {
            // Only root can open the lock of another user.
            if (!WorkLock.IsJustCreated(LockOf(path)) && !(Environment.IsPrivilegedProcess && FileStatus.OwnerOf(path) > 0))
                TakeAbandoned(path)?.Dispose();
        }
    });

    public string PathOf(string name) => System.IO.Path.Combine(Path, name);

    /// <summary>Releases the directory without removing it, as a killed process does.</summary>
    public void Abandon() => _lock.Dispose();

    public void Dispose()
    {
        WorkLock.TryCleanUp(() =>
        {
            // The lock file goes last, because it marks the directory as removable.
            foreach (var entry in new DirectoryInfo(Path).GetFileSystemInfos().OrderBy(entry => entry.Name == LockName))
            {
                if (entry is DirectoryInfo directory)
                    directory.Delete(recursive: true);
                else
                    entry.Delete();
            }
        });
        _lock.Dispose();
        WorkLock.TryCleanUp(() => Directory.Delete(Path));
    }

    private static string LockOf(string path) => System.IO.Path.Combine(path, LockName);
}
