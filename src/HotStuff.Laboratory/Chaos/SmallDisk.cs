namespace HotStuff.Laboratory;

/// <summary>Moves a directory to a small tmpfs, and back on disposal.</summary>
internal sealed class SmallDisk : IAsyncDisposable
{
    private const long Mebibyte = 1024 * 1024;
    private const long Room = 24 * Mebibyte;

    private readonly string _directory;
    private readonly string _filler;

    private SmallDisk(string directory)
    {
        _directory = directory;
        _filler = Path.Combine(directory, "filler");
    }

    public static string Needs => "a full disk needs Linux, root and the right to mount a tmpfs";

    public static bool IsPossible { get; } = FileSystems.MayMount("-t", "tmpfs", "hotstuff-chaos");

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
        var outside = Outside(_directory);
        Free();
        Directory.Delete(outside, recursive: true);
        FileSystems.Copy(_directory, outside);
        if (await FileSystems.RunAsync("umount", _directory) is { } problem)
            throw new ProblemException($"{_directory} could not be unmounted: {problem}");
        Directory.Delete(_directory);
        Directory.Move(outside, _directory);
    }

    private static string Outside(string directory) => directory + ".outside";
}
