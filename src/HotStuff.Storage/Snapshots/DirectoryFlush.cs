using System.Runtime.InteropServices;

namespace HotStuff.Storage;

/// <summary>
/// Flushes a directory, so renames survive power loss. .NET cannot open directories. On macOS only F_FULLFSYNC would also empty the drive
/// cache.
/// </summary>
internal static class DirectoryFlush
{
    private const int ReadOnly = 0;

    public static void Flush(string directory)
    {
        // Windows cannot flush directories. NTFS persists its journal within seconds.
        if (OperatingSystem.IsWindows())
            return;
        var descriptor = Open(directory, ReadOnly);
        if (descriptor < 0)
            throw new IOException($"{directory} cannot be opened to be flushed (error {Marshal.GetLastPInvokeError()})");
        try
        {
            if (Synchronize(descriptor) != 0)
                throw new IOException($"{directory} cannot be flushed (error {Marshal.GetLastPInvokeError()})");
        }
        finally
        {
            _ = Close(descriptor);
        }
    }

    // Not LibraryImport: this file is compiled into two projects, and the mutants' compiler runs no generators.
    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Synchronize(int descriptor);

    [DllImport("libc", EntryPoint = "close", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Close(int descriptor);
}
