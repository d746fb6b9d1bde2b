namespace HotStuff.Storage;

/// <summary>
/// Tells work in progress from the leftovers of a killed process: the owner of unfinished work holds an exclusive lock on a file, which
/// the operating system releases however the process ends.
/// </summary>
internal static class WorkLock
{
    private static readonly TimeSpan TimeToLock = TimeSpan.FromMinutes(1);

    /// <summary>Opens a private file and locks it. Its holder can still rename and delete it.</summary>
    public static FileStream Take(string path, FileMode mode) =>
        PrivateFiles.Open(path, mode, OperatingSystem.IsWindows() ? FileShare.Delete : FileShare.None);

    /// <summary>Null if the file is missing, in use or another user's, or if its file system has no locks.</summary>
    public static FileStream? TakeAbandoned(string path)
    {
        if (new FileInfo(path) is not { Exists: true, LinkTarget: null } || TryTake(path) is not { } taken)
            return null;
        // .NET does not report that locks are unsupported.
        using var again = TryTake(path);
        if (again is null)
            return taken;
        taken.Dispose();
        return null;
    }

    /// <summary>Whether the file's creator may be about to lock it. Owners write only after they have the lock.</summary>
    public static bool IsJustCreated(string path) =>
        new FileInfo(path) is { Exists: true, Length: 0 } file && DateTime.UtcNow - file.LastWriteTimeUtc < TimeToLock;

    /// <summary>Runs a cleanup whose failure must not replace the result of the work. The next run tries again.</summary>
    public static void TryCleanUp(Action cleanUp)
    {
        try
        {
            cleanUp();
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            // What is left stays private, and is not locked.
        }
    }

    private static FileStream? TryTake(string path)
    {
        try
        {
            return Take(path, FileMode.Open);
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            return null;
        }
    }
}
