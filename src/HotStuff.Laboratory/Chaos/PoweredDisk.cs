namespace HotStuff.Laboratory;

/// <summary>Temporarily moves directories to a journaled ext4 image. The image file holds only flushed or written-back data.</summary>
internal sealed class PoweredDisk : IAsyncDisposable
{
    private const long Mebibyte = 1024 * 1024;
    private const long Room = 1024 * Mebibyte;

    private readonly IReadOnlyList<string> _directories;
    private readonly string _image;
    private readonly string _mounted;
    private bool _hasLostPower;

    private PoweredDisk(IReadOnlyList<string> directories, string image)
    {
        _directories = directories;
        _image = image;
        _mounted = image + ".mounted";
    }

    public static string Needs => "a loss of power needs Linux, root, mkfs.ext4 and the right to mount a file";

    public static async Task<bool> IsPossibleAsync()
    {
        var image = Path.GetTempFileName();
        try
        {
            return OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess
                && await MakeAsync(image, 8 * Mebibyte) is null && FileSystems.MayMount("-o", "loop", image);
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false;
        }
        finally
        {
            File.Delete(image);
        }
    }

    /// <summary>Moves the directories onto the disk. They must not be in use.</summary>
    public static async Task<PoweredDisk> MountAsync(IReadOnlyList<string> directories)
    {
        var disk = new PoweredDisk(directories, Path.GetDirectoryName(directories[0]) + ".disk");
        Require(await MakeAsync(disk._image, Room));
        Directory.CreateDirectory(disk._mounted);
        await disk.MountAsync(disk._image);
        for (var i = 0; i < directories.Count; i++)
        {
            FileSystems.Copy(directories[i], Directory.CreateDirectory(disk.PlaceOf(i)).FullName);
            Require(await FileSystems.RunAsync("mount", "--bind", disk.PlaceOf(i), directories[i]));
        }

        // The existing files must survive the power loss.
        Require(await FileSystems.RunAsync("sync", "-f", disk._mounted));
        return disk;
    }

    /// <summary>Captures the image as the surviving state. All writers must be stopped.</summary>
    public void LosePower()
    {
        File.Copy(_image, LeftImage);
        _hasLostPower = true;
    }

    /// <summary>Moves the surviving files back. The directories must not be in use.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var directory in _directories)
            Require(await FileSystems.RunAsync("umount", directory));
        if (_hasLostPower)
        {
            Require(await FileSystems.RunAsync("umount", _mounted));
            await MountAsync(LeftImage);
        }

        for (var i = 0; i < _directories.Count; i++)
        {
            Directory.Delete(_directories[i], recursive: true);
            FileSystems.Copy(PlaceOf(i), _directories[i]);
        }

        Require(await FileSystems.RunAsync("umount", _mounted));
        Directory.Delete(_mounted);
        File.Delete(_image);
        File.Delete(LeftImage);
    }

    private string LeftImage => _image + ".left";

    private static void Require(string? problem)
    {
        if (problem is not null)
            throw new ProblemException($"no disk could be made that loses its power: {problem}");
    }

    private static async Task<string?> MakeAsync(string image, long size)
    {
        await using (var file = File.Create(image))
            file.SetLength(size);
        return await FileSystems.RunAsync("mkfs.ext4", "-q", "-F", image);
    }

    private string PlaceOf(int directory) => Path.Combine(_mounted, $"{directory}");

    // By default, ext4 commits unflushed writes every five seconds.
    private async Task MountAsync(string image) => Require(await FileSystems.RunAsync("mount", "-o", "loop,commit=300", image, _mounted));
}
