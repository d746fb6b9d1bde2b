using System.Globalization;
using System.Text;

namespace HotStuff.Cluster;

/// <summary>The folder <c>checksums</c> in a data directory or an archive. The first write creates it.</summary>
/// <remarks>It is apart from the blocks, so that an operator can delete it, and so that binaries that do not know it ignore it.</remarks>
internal sealed class ChecksumFolder(string parent) : IChecksumDisk
{
    public const string FolderName = "checksums";

    private const int PagesPerFile = 64;
    private const long BlocksPerFile = PagesPerFile * ChecksumPage.Slots;
    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;

    private (long Number, FileStream File)? _open;

    public string Name { get; } = Path.GetFullPath(Path.Combine(parent, FolderName));

    public string? Build
    {
        get => File.Exists(BuildFile) ? File.ReadAllText(BuildFile) : null;
        set => DurableFile.Create(BuildFile, Encoding.UTF8.GetBytes(value ?? ""), overwrite: true);
    }

    // Beside the folder, so that the contract stays if the operator deletes the checksums.
    private string BuildFile => Path.GetFullPath(Path.Combine(parent, "build"));

    public ChecksumPage Read(long number)
    {
        var path = PathOf(number / PagesPerFile);
        // In another member's copy, the name may be that of a pipe, whose read would never end.
        if (!File.Exists(path) || FileStatus.IsPipeOrDevice(path))
            return new ChecksumPage(number);
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, Shared, bufferSize: 0) { Position = StartOf(number) };
            var bytes = new byte[ChecksumPage.Bytes];
            return new ChecksumPage(number, bytes.AsSpan(0, file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false)));
        }
        catch (FileNotFoundException)
        {
            // The node has just pruned it.
            return new ChecksumPage(number);
        }
    }

    public void Write(long page, int offset, ReadOnlySpan<byte> bytes, bool flushes)
    {
        var number = page / PagesPerFile;
        if (_open?.Number != number)
        {
            Dispose();
            PrivateFiles.CreateDirectory(Name);
            _open = (number, PrivateFiles.Open(PathOf(number), FileMode.OpenOrCreate, Shared, bufferSize: 0));
        }

        var file = _open.Value.File;
        file.Position = StartOf(page) + offset;
        file.Write(bytes);
        if (!flushes)
            return;
        DurableFile.Flush(file.SafeFileHandle);
        DurableFile.FlushDirectory(Name);
    }

    public void DeleteBelow(long page)
    {
        foreach (var path in Directory.Exists(Name) ? Directory.GetFiles(Name) : [])
        {
            if (long.TryParse(Path.GetFileName(path), NumberStyles.None, CultureInfo.InvariantCulture, out var first)
                && first / BlocksPerFile < page / PagesPerFile)
            {
                File.Delete(path);
            }
        }
    }

    /// <summary>Closes the file that was last written. The next write opens it again.</summary>
    public void Dispose()
    {
        _open?.File.Dispose();
        _open = null;
    }

    private static long StartOf(long page) => page % PagesPerFile * ChecksumPage.Bytes;

    private string PathOf(long file) => Path.Combine(Name, (file * BlocksPerFile).ToString("d12", CultureInfo.InvariantCulture));
}
