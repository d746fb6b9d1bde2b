namespace HotStuff.PrivateValues;

/// <summary>The files in a directory that only this user can read.</summary>
internal sealed class DiskFiles(string root) : IValueFiles
{
    private const string Drafts = "drafts";

    // Or a twentieth of a small volume.
    private const long ReserveBytes = 256 << 20;

    // Windows cannot measure a network share.
    public bool HasRoom => root.StartsWith(@"\\", StringComparison.Ordinal)
        || (new DriveInfo(root) is var volume && volume.AvailableFreeSpace >= Math.Min(ReserveBytes, volume.TotalSize / 20));

    public string PathOf(string folder, string name) => Path.Combine(root, folder, name);

    /// <summary>Creates the directory, and deletes what a crash has left of unfinished files.</summary>
    public void Prepare()
    {
        foreach (var draft in Directory.EnumerateFiles(CreateFolder(Drafts)))
            File.Delete(draft);
    }

    public IEnumerable<string> Folders() =>
        Directory.EnumerateDirectories(root).Select(path => Path.GetFileName(path)).Where(name => name != Drafts);

    public IEnumerable<string> List(string folder) => Path.Combine(root, folder) is var path && Directory.Exists(path)
        ? Directory.EnumerateFiles(path).Select(file => Path.GetFileName(file))
        : [];

    public Stream? Open(string folder, string name)
    {
        try
        {
            return PathOf(folder, name) is var path && File.Exists(path)
                ? new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0)
                : null;
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    public FileStamp? StampOf(string folder, string name) => new FileInfo(PathOf(folder, name)) is { Exists: true } file
        ? new FileStamp(file.Length, new DateTimeOffset(file.LastWriteTimeUtc))
        : null;

    public IDraft CreateDraft() => new Draft(this, Path.Combine(CreateFolder(Drafts), Path.GetRandomFileName()));

    public long AppendIds(string folder, string name, byte[] ids)
    {
        using var file = PrivateFiles.Open(Path.Combine(CreateFolder(folder), name), FileMode.OpenOrCreate, FileShare.Read, bufferSize: 0);
        file.Position = file.Length - (file.Length % Ids.Bytes);
        file.Write(ids);
        DurableFile.Flush(file.SafeFileHandle);
        return file.Length;
    }

    public void Wipe(string folder, string name, long start, int length)
    {
        using var file = File.OpenHandle(PathOf(folder, name), FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        RandomAccess.Write(file, new byte[length], start);
        DurableFile.Flush(file);
    }

    public void Delete(string folder, string name)
    {
        if (PathOf(folder, name) is var path && File.Exists(path))
            File.Delete(path);
    }

    public void Flush(string folder) => DurableFile.FlushDirectory(CreateFolder(folder));

    private static void Create(string directory)
    {
        if (Directory.Exists(directory))
            return;
        var parent = Path.GetDirectoryName(directory)!;
        Create(parent);
        PrivateFiles.CreateDirectory(directory);
        DurableFile.FlushDirectory(parent);
    }

    private string CreateFolder(string folder)
    {
        var path = Path.Combine(root, folder);
        Create(path);
        return path;
    }

    private sealed class Draft(DiskFiles files, string path) : IDraft
    {
        private readonly FileStream _file = PrivateFiles.Open(path, FileMode.CreateNew, FileShare.Read, bufferSize: 0);

        public Stream Stream => _file;

        public void Commit(string folder, string name, DateTimeOffset? writtenAt = null)
        {
            if (writtenAt is { } time)
                File.SetLastWriteTimeUtc(_file.SafeFileHandle, time.UtcDateTime);
            DurableFile.Flush(_file.SafeFileHandle);
            _file.Dispose();
            // On Windows, a move cannot replace a file that is being read.
            if (Path.Combine(files.CreateFolder(folder), name) is var target && File.Exists(target))
                File.Replace(path, target, destinationBackupFileName: null);
            else
                File.Move(path, target);
        }

        public void Dispose()
        {
            _file.Dispose();
            File.Delete(path);
        }
    }
}
