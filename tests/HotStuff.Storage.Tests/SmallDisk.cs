using Xunit.Abstractions;

namespace HotStuff.Storage.Tests;

/// <summary>A small file system, to be filled. Only root may mount one.</summary>
internal sealed class SmallDisk : IDisposable
{
    private SmallDisk(string path) => Path = path;

    public string Path { get; }

    /// <summary>Returns null, and logs a line, if the file system cannot be mounted.</summary>
    public static SmallDisk? TryMount(string path, string size, ITestOutputHelper output)
    {
        Directory.CreateDirectory(path);
        if (SystemProgram.Run("mount", "-t", "tmpfs", "-o", $"size={size}", "tmpfs", path) == 0)
            return new SmallDisk(path);
        output.WriteLine("skipped: only root may mount a small file system to fill");
        return null;
    }

    public void Dispose() => SystemProgram.Run("umount", "-l", Path);
}
