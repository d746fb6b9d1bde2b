namespace HotStuff.Storage;

/// <summary>A private file that gets its name only once it is complete and durable. It never replaces another file.</summary>
internal sealed class NewFile : IDisposable
{
    // Fsyncs of replicas on the same disk would wait behind one large fsync.
    private const long FlushBytes = 8 * 1024 * 1024;

    private readonly string _path;
    private readonly string _partial;
    private long _flushed;
    private bool _isComplete;

    /// <exception cref="StoreException">The file exists.</exception>
    public NewFile(string path)
    {
        _path = Path.GetFullPath(path);
        _partial = _path + ".partial";
        if (Path.Exists(path))
            throw new StoreException($"{path} already exists, and is never overwritten: choose another name");
        if (Path.Exists(_partial))
            throw new StoreException($"{_partial} is being written, or is left from an interrupted run: remove it, or choose another name");
        Stream = OpenPrivate(_partial, FileMode.CreateNew);
    }

    public FileStream Stream { get; }

    public static FileStream OpenPrivate(string path, FileMode mode)
    {
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.ReadWrite, Share = FileShare.Read, BufferSize = 64 * 1024 };
        if (!OperatingSystem.IsWindows() && mode != FileMode.Open)
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        return new FileStream(path, options);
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
        Flush(Stream);
        _flushed = Stream.Length;
    }

    public void Complete()
    {
        Flush(Stream);
        Stream.Dispose();
        File.Move(_partial, _path, overwrite: false);
        _isComplete = true;
        FlushName(_path);
    }

    public void Dispose()
    {
        if (_isComplete)
            return;
        try
        {
            Stream.Dispose();
        }
        catch (IOException)
        {
            // The buffered bytes do not fit a full disk, and are not needed.
        }

        File.Delete(_partial);
    }
}
