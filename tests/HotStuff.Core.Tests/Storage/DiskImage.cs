namespace HotStuff.Storage.Tests;

/// <summary>
/// A journaled ext4 disk in an image file. Unsynced writes are not in the file, so a copy of it is what a power failure would leave. Only
/// root may mount the image.
/// </summary>
internal sealed class DiskImage : IDisposable
{
    private readonly string _file;

    private DiskImage(string file, string path)
    {
        _file = file;
        Path = path;
    }

    /// <summary>The mount point.</summary>
    public string Path { get; }

    public static DiskImage Create(string file)
    {
        using (var image = File.Create(file))
            image.SetLength(256 * 1024 * 1024);
        Assert.Equal(0, SystemProgram.Run("mkfs.ext4", "-q", "-F", file));
        return Mount(file);
    }

    /// <summary>Copies the disk's current content to a new image. Nothing may write meanwhile.</summary>
    public DiskImage Copy()
    {
        var copy = _file + ".copy";
        // Most of the image was never written, so a sparse copy is fast.
        SystemProgram.Run("cp", "--sparse=always", _file, copy);
        return Mount(copy);
    }

    public void Dispose()
    {
        SystemProgram.Run("umount", "-l", Path);
        File.Delete(_file);
    }

    // The file system writes back unsynced data only after five minutes, so never during a test.
    private static DiskImage Mount(string file)
    {
        var path = Directory.CreateDirectory(file + ".mounted").FullName;
        Assert.Equal(0, SystemProgram.Run("mount", "-o", "loop,commit=300", file, path));
        return new DiskImage(file, path);
    }
}
