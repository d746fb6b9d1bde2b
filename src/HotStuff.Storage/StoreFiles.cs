namespace HotStuff.Storage;

/// <summary>The files of a closed <see cref="RocksDbStore"/>.</summary>
internal static class StoreFiles
{
    private const string LockFile = "LOCK";

    private static readonly string[] Folders = ["", "blocks", "snapshots"];

    /// <summary>Copies an untrusted store, for a reader that signs nothing and so need not detect lost safety records.</summary>
    /// <exception cref="StoreException">A node is using the store.</exception>
    public static void Duplicate(string directory, string destination, Action<long> copied)
    {
        RequireStopped(directory);
        var bytes = 0L;
        foreach (var folder in Folders.Where(folder => Directory.Exists(Path.Combine(directory, folder))))
        {
            var target = Directory.CreateDirectory(Path.Combine(destination, folder)).FullName;
            // Links, pipes and devices may never end.
            foreach (var file in new DirectoryInfo(Path.Combine(directory, folder)).GetFiles()
                .Where(file => file is { LinkTarget: null, Length: > 0, Name: not StoredRecord.FileName }))
            {
                file.CopyTo(Path.Combine(target, file.Name)).IsReadOnly = false;
                copied(bytes += file.Length);
            }
        }
    }

    /// <summary>Finds an entry in a folder of databases whose read may never end; null if there is none.</summary>
    public static string? FindSpecialFile(string folder)
    {
        var depth = new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 1, AttributesToSkip = FileAttributes.None };
        return (Directory.Exists(folder) ? new DirectoryInfo(folder).EnumerateFileSystemInfos("*", depth) : [])
            .FirstOrDefault(one => one.LinkTarget is not null || (one is FileInfo && FileStatus.IsPipeOrDevice(one.FullName)))?.FullName;
    }

    private static void RequireStopped(string directory)
    {
        try
        {
            // Unlike a reader, a reader that may also write does not wait if the file is a pipe.
            using var file = new FileStream(Path.Combine(directory, LockFile), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            // .NET cannot test the lock on macOS. The duplicate of a running store is merely incomplete.
            if (!OperatingSystem.IsMacOS() && file.CanSeek && !TryLock(file))
                throw InUse(directory);
        }
        catch (IOException e) when (FileErrors.IsLocked(e))
        {
            // On Windows, RocksDB locks the file by not sharing it.
            throw InUse(directory);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A copy may be read-only, or lack the file.
        }
    }

    private static StoreException InUse(string directory) => new($"{directory} is in use: stop its node first") { IsLocal = true };

    [System.Runtime.Versioning.UnsupportedOSPlatform("macos")]
    private static bool TryLock(FileStream file)
    {
        try
        {
            file.Lock(0, 1);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
