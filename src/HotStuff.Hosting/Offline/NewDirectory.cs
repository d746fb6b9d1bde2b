using System.Text;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Fills an empty or absent data directory completely or not at all. It undoes an earlier attempt that was killed.</summary>
/// <remarks>The directory may be a mount point, which a rename cannot replace. So its entries are moved in one by one.</remarks>
internal sealed class NewDirectory : IDisposable
{
    private const string Content = "data";

    // Lists the entries while they are moved.
    private const string Journal = "moving";

    private readonly string _directory;
    private ScratchDirectory? _staging;

    /// <exception cref="StoreException">The directory is not empty.</exception>
    public NewDirectory(string directory)
    {
        _directory = System.IO.Path.GetFullPath(directory);
        if (File.Exists(_directory))
            throw new StoreException($"{_directory} is a file; allowed: an empty directory");
        var staging = PathOf(RestoredStore.Staging);
        if (ScratchDirectory.TakeAbandoned(staging) is { } abandoned)
            Undo(abandoned);
        if (Directory.Exists(staging) && NamesIn(staging).Length > 0)
            throw new StoreException($"{_directory} is being restored: wait for that command, or empty the directory if there is none");
        // A new file system has lost+found.
        if (Directory.Exists(_directory) && NamesIn(_directory).Any(name => name is not ("lost+found" or RestoredStore.Staging)))
            throw new StoreException($"{_directory} is not empty, and a restore never overwrites data: move its contents away first");
        _staging = ScratchDirectory.At(staging);
        Path = Directory.CreateDirectory(_staging.PathOf(Content)).FullName;
    }

    /// <summary>The directory to fill. Fsync and close its files before <see cref="Complete"/>.</summary>
    public string Path { get; }

    public void Complete()
    {
        var (names, journal) = (NamesIn(Path), _staging!.PathOf(Journal));
        DurableFile.Create(journal, Encoding.UTF8.GetBytes(string.Join('\n', names)), overwrite: false);
        NewFile.FlushName(_staging.Path);
        foreach (var name in names)
            Directory.Move(System.IO.Path.Combine(Path, name), PathOf(name));
        NewFile.FlushName(_staging.Path);
        File.Delete(journal);
        Dispose();
        DurableFile.FlushDirectory(_directory);
    }

    public void Dispose()
    {
        if (_staging is { } staging)
            WorkLock.TryCleanUp(() => Undo(staging));
        _staging = null;
    }

    private static string[] NamesIn(string directory) => [.. new DirectoryInfo(directory).GetFileSystemInfos().Select(entry => entry.Name)];

    private string PathOf(string name) => System.IO.Path.Combine(_directory, name);

    private void Undo(ScratchDirectory staging)
    {
        try
        {
            if (staging.PathOf(Journal) is var journal && File.Exists(journal))
            {
                // This fails for an entry that was never moved, so it cannot remove somebody else's of the same name.
                foreach (var name in NamesIn(_directory).Intersect(File.ReadAllLines(journal), StringComparer.Ordinal))
                    Directory.Move(PathOf(name), System.IO.Path.Combine(staging.PathOf(Content), name));
                DurableFile.FlushDirectory(_directory);
            }
        }
        catch
        {
            // The staging directory must stay, because it keeps a node from starting on a part of the data.
            staging.Abandon();
            throw;
        }

        staging.Dispose();
    }
}
