using Xunit.Abstractions;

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

    /// <summary>Returns null, and logs a line, if the image cannot be created.</summary>
    public static DiskImage? TryMake(string file, ITestOutputHelper output)
    {
        using (var image = File.Create(file))
            image.SetLength(256 * 1024 * 1024);
        if (SystemProgram.Run("mkfs.ext4", "-q", "-F", file) == 0 && TryMount(file) is { } disk)
            return disk;
        output.WriteLine("skipped: only root may mount the image of a disk, and mkfs.ext4 must be there");
        return null;
    }

    /// <summary>Copies the disk's current content to a new image. Nothing may write meanwhile.</summary>
    public DiskImage Copy()
    {
        var copy = _file + ".copy";
        // Most of the image was never written, so a sparse copy is fast.
        SystemProgram.Run("cp", "--sparse=always", _file, copy);
        return TryMount(copy) ?? throw new IOException($"{copy} cannot be mounted");
    }

    public void Dispose()
    {
        SystemProgram.Run("umount", "-l", Path);
        File.Delete(_file);
    }

    // The file system writes back unsynced data only after five minutes, so never during a test.
    private static DiskImage? TryMount(string file)
    {
        var path = Directory.CreateDirectory(file + ".mounted").FullName;
        return SystemProgram.Run("mount", "-o", "loop,commit=300", file, path) == 0 ? new DiskImage(file, path) : null;
    }
}
