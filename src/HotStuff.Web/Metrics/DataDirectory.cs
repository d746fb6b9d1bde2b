using System.IO.Enumeration;

namespace HotStuff.Web;

/// <summary>Used and free space of the data directory.</summary>
internal static class DataDirectory
{
    private static readonly EnumerationOptions Everything = new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.None };

    /// <summary>Total bytes. Files may change during the scan.</summary>
    public static long? Size(string directory) => Try(() =>
        new FileSystemEnumerable<long>(directory, (ref entry) => entry.IsDirectory ? 0 : entry.Length, Everything).Sum());

    /// <summary>Bytes available to this user.</summary>
    public static long? Free(string directory) => Try(() =>
        new DriveInfo(OperatingSystem.IsWindows() ? Path.GetPathRoot(Path.GetFullPath(directory))! : directory).AvailableFreeSpace);

    // The directory may be deleted, or on a network share.
    private static long? Try(Func<long> measure)
    {
        try
        {
            return measure();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
