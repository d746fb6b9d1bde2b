namespace HotStuff;

/// <summary>
/// Creates files and directories that other users cannot access: by their mode on Unix, and by <see cref="WindowsAccess"/> on Windows. They
/// are private from the start, because a handle that somebody opened before a restriction would stay usable.
/// </summary>
internal static class PrivateFiles
{
    public const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private const UnixFileMode DirectoryMode = OwnerOnly | UnixFileMode.UserExecute;

    /// <summary>Opens a file to read and write. An existing one keeps its permissions.</summary>
    public static FileStream Open(string path, FileMode mode, FileShare share, int bufferSize = 64 * 1024)
    {
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.ReadWrite, Share = share, BufferSize = bufferSize };
        if (mode != FileMode.Open)
        {
            if (OperatingSystem.IsWindows())
                return WindowsAccess.CreateFile(path, mode, share, bufferSize);
            options.UnixCreateMode = OwnerOnly;
        }

        return new FileStream(path, options);
    }

    /// <summary>Returns the full path. An existing directory keeps its permissions, and missing parents get the usual ones.</summary>
    public static string CreateDirectory(string path) =>
        (OperatingSystem.IsWindows() ? WindowsAccess.CreateDirectory(path) : Directory.CreateDirectory(path, DirectoryMode)).FullName;

    /// <summary>Makes a file private that cannot be created so, such as a socket.</summary>
    public static void RestrictFile(string path)
    {
        if (OperatingSystem.IsWindows())
            WindowsAccess.RestrictFile(path);
        else
            File.SetUnixFileMode(path, OwnerOnly);
    }

    /// <summary>Makes an existing directory private, if this user may do so.</summary>
    public static void RestrictDirectory(string path)
    {
        try
        {
            if (OperatingSystem.IsWindows())
                WindowsAccess.RestrictDirectory(path);
            else if (File.GetUnixFileMode(path) != DirectoryMode)
                File.SetUnixFileMode(path, DirectoryMode);
        }
        catch (UnauthorizedAccessException)
        {
            // Another user's directory, such as a shared volume, keeps its permissions.
        }
    }
}
