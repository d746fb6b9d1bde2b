using System.ComponentModel;
using System.Diagnostics;

namespace HotStuff.Benchmarks;

/// <summary>Helpers for the file systems that chaos runs mount.</summary>
internal static class FileSystems
{
    /// <summary>Tries the mount in a private namespace, which disappears with the probing process.</summary>
    public static async Task<bool> MayMountAsync(params string[] arguments)
    {
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
            return false;
        var directory = Directory.CreateTempSubdirectory("hotstuff-");
        var problem = await RunAsync(["unshare", "--mount", "mount", .. arguments, directory.FullName]);
        directory.Delete();
        return problem is null;
    }

    /// <summary>Runs a program. Returns its error message on failure, otherwise null.</summary>
    public static async Task<string?> RunAsync(params string[] words)
    {
        try
        {
            using var process = Process.Start(Executable.StartInfo(words[1..], words[0]))!;
            var error = await process.StandardError.ReadToEndAsync();
            await process.WaitForExitAsync();
            return process.ExitCode == 0 ? null : error.Trim();
        }
        catch (Win32Exception e)
        {
            return e.Message;
        }
    }

    public static void Copy(string from, string to)
    {
        foreach (var file in new DirectoryInfo(from).EnumerateFiles("*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(to, Path.GetRelativePath(from, file.FullName));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            file.CopyTo(target);
        }
    }
}

/// <summary>Moves a directory to a small tmpfs, and back on disposal.</summary>
internal sealed class SmallDisk(string directory) : IAsyncDisposable
{
    private const long Mebibyte = 1024 * 1024;
    private const long Room = 24 * Mebibyte;

    private readonly string _filler = Path.Combine(directory, "filler");

    public static string Needs => "the full-disk fault needs Linux, root and permission to mount a tmpfs";

    public static Task<bool> IsPossibleAsync() => FileSystems.MayMountAsync("-t", "tmpfs", "hotstuff-chaos");

    public static async Task<SmallDisk> MountAsync(string directory, CancellationToken cancellationToken)
    {
        var outside = Outside(directory);
        Directory.Move(directory, outside);
        Directory.CreateDirectory(directory);
        var size = new DirectoryInfo(outside).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length) + Room;
        if (await FileSystems.RunAsync("mount", "-t", "tmpfs", "-o", $"size={size / Mebibyte}m", "hotstuff-chaos", directory)
            is { } problem)
            throw new ProblemException($"no tmpfs could be mounted on {directory}: {problem}");
        FileSystems.Copy(outside, directory);
        cancellationToken.ThrowIfCancellationRequested();
        return new SmallDisk(directory);
    }

    /// <summary>Fills the disk to the last byte.</summary>
    public void Fill()
    {
        using var file = new FileStream(_filler, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
        for (var piece = new byte[Mebibyte]; piece.Length > 0;)
        {
            try
            {
                file.Write(piece);
            }
            catch (IOException)
            {
                piece = piece[..(piece.Length / 2)];
            }
        }
    }

    public void Free() => File.Delete(_filler);

    public async ValueTask DisposeAsync()
    {
        var outside = Outside(directory);
        Free();
        Directory.Delete(outside, recursive: true);
        FileSystems.Copy(directory, outside);
        if (await FileSystems.RunAsync("umount", directory) is { } problem)
            throw new ProblemException($"{directory} could not be unmounted: {problem}");
        Directory.Delete(directory);
        Directory.Move(outside, directory);
    }

    private static string Outside(string directory) => directory + ".outside";
}

/// <summary>Temporarily moves directories to a journaled ext4 image. The image file holds only fsynced or written-back data.</summary>
internal sealed class PoweredDisk(IReadOnlyList<string> directories) : IAsyncDisposable
{
    private const long Mebibyte = 1024 * 1024;
    private const long Room = 1024 * Mebibyte;

    private readonly string _image = Path.GetDirectoryName(directories[0]) + ".disk";
    private readonly string _mounted = Path.GetDirectoryName(directories[0]) + ".disk.mounted";
    private bool _hasLostPower;

    public static string Needs => "the power-loss fault needs Linux, root, mkfs.ext4 and permission to mount a file";

    public static async Task<bool> IsPossibleAsync()
    {
        var image = Path.GetTempFileName();
        try
        {
            return OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess
                && await MakeAsync(image, 8 * Mebibyte) is null && await FileSystems.MayMountAsync("-o", "loop", image);
        }
        finally
        {
            File.Delete(image);
        }
    }

    /// <summary>Moves the directories onto the disk. They must not be in use.</summary>
    public static async Task<PoweredDisk> MountAsync(IReadOnlyList<string> directories)
    {
        var disk = new PoweredDisk(directories);
        Require(await MakeAsync(disk._image, Room));
        Directory.CreateDirectory(disk._mounted);
        await disk.MountAsync(disk._image);
        for (var i = 0; i < directories.Count; i++)
        {
            FileSystems.Copy(directories[i], Directory.CreateDirectory(disk.PlaceOf(i)).FullName);
            Require(await FileSystems.RunAsync("mount", "--bind", disk.PlaceOf(i), directories[i]));
        }

        // Sync the copied files, which must survive the power loss.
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
        foreach (var directory in directories)
            Require(await FileSystems.RunAsync("umount", directory));
        if (_hasLostPower)
        {
            Require(await FileSystems.RunAsync("umount", _mounted));
            await MountAsync(LeftImage);
        }

        for (var i = 0; i < directories.Count; i++)
        {
            Directory.Delete(directories[i], recursive: true);
            FileSystems.Copy(PlaceOf(i), directories[i]);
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
            throw new ProblemException($"cannot create a disk for power-loss faults: {problem}");
    }

    private static async Task<string?> MakeAsync(string image, long size)
    {
        await using (var file = File.Create(image))
            file.SetLength(size);
        return await FileSystems.RunAsync("mkfs.ext4", "-q", "-F", image);
    }

    private string PlaceOf(int directory) => Path.Combine(_mounted, $"{directory}");

    // commit=300 keeps unsynced writes out of the image for five minutes. By default, ext4 commits them every five seconds.
    private async Task MountAsync(string image) => Require(await FileSystems.RunAsync("mount", "-o", "loop,commit=300", image, _mounted));
}
