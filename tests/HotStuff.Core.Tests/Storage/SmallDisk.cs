namespace HotStuff.Storage.Tests;

/// <summary>A small file system, to be filled. Only root may mount one.</summary>
internal sealed class SmallDisk : IDisposable
{
    private SmallDisk(string path) => Path = path;

    public string Path { get; }

    public static SmallDisk Mount(string path, string size)
    {
        Directory.CreateDirectory(path);
        Assert.Equal(0, SystemProgram.Run("mount", "-t", "tmpfs", "-o", $"size={size}", "tmpfs", path));
        return new SmallDisk(path);
    }

    public void Dispose() => SystemProgram.Run("umount", "-l", Path);
}
