namespace HotStuff.Storage;

/// <summary>A private file that gets its name only once it is complete and durable. It never replaces another file.</summary>
internal sealed class NewFile : IDisposable
{
    // Fsyncs of replicas on the same disk would wait behind one large fsync.
    private const long FlushBytes = 8 * 1024 * 1024;

    // Other programs, such as rclone, also have files that end in .partial.
    private const string Suffix = ".hotstuff.partial";

    private readonly string _path;
    private readonly FileStream _file;
    private long _flushed;
    private bool _isComplete;

    /// <exception cref="StoreException">The file exists, or is being written.</exception>
    /// <exception cref="IOException">The file cannot be created.</exception>
    public NewFile(string path)
    {
        _path = Path.GetFullPath(path);
        if (Directory.Exists(path) || Path.EndsInDirectorySeparator(path))
            throw new StoreException($"{path} is a directory; allowed: the name of a new file");
        if (Path.Exists(path))
            throw new StoreException($"{path} already exists, and is never overwritten: choose another name");
        RemoveAbandoned(_path);
        if (Path.Exists(_path + Suffix))
            throw new StoreException($"{path}{Suffix} is being written: wait for that command, or remove the file if there is none");
        try
        {
            _file = WorkLock.Take(_path + Suffix, FileMode.CreateNew);
        }
        catch (DirectoryNotFoundException problem)
        {
            throw new IOException($"{path}: cannot create the file: there is no directory {Path.GetDirectoryName(_path)}", problem);
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            throw FileErrors.Of(path, "create the file", problem);
        }

        Stream = new WrittenStream(_file, path);
    }

    public WrittenStream Stream { get; }

    /// <summary>Removes what killed processes have left of a file, and of others beside it: jobs name their files by date.</summary>
    public static void RemoveAbandoned(string fullPath)
    {
        Remove(fullPath + Suffix);
        WorkLock.TryCleanUp(() =>
        {
            var others = Directory.GetFiles(Path.GetDirectoryName(fullPath) ?? fullPath, "*" + Suffix);
            foreach (var other in others.Where(other => !WorkLock.IsJustCreated(other)))
                Remove(other);
        });

        static void Remove(string partial) => WorkLock.TryCleanUp(() =>
        {
            using var held = WorkLock.TakeAbandoned(partial);
            if (held is not null)
                File.Delete(partial);
        });
    }

    public static void Flush(FileStream file)
    {
        file.Flush();
        DurableFile.Flush(file.SafeFileHandle);
    }

    /// <summary>Makes the creation, renaming or removal of a file or directory durable.</summary>
    public static void FlushName(string path) =>
        DurableFile.FlushDirectory(Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)))!);

    /// <summary>Call it regularly while writing.</summary>
    public void FlushIfDue()
    {
        if (Math.Abs(Stream.Length - _flushed) < FlushBytes)
            return;
        Stream.FlushToDisk();
        _flushed = Stream.Length;
    }

    public void Complete()
    {
        Stream.FlushToDisk();
        if (new FileInfo(_file.Name) is not { Exists: true } named || named.Length != _file.Length)
            throw new StoreException($"{_file.Name} was removed or replaced while it was written");
        // Rename it under the lock, or another process could take it for abandoned.
        File.Move(_file.Name, _path, overwrite: false);
        _isComplete = true;
        _file.Dispose();
        FlushName(_path);
    }

    public void Dispose()
    {
        if (!_isComplete)
            WorkLock.TryCleanUp(() => File.Delete(_file.Name));
        Stream.Dispose();
        // The buffered bytes may not fit the disk, and are not needed.
        WorkLock.TryCleanUp(_file.Dispose);
    }
}
