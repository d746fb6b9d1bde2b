using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace HotStuff.Storage;

/// <summary>Flushes data without timestamps, avoiding journal writes. Three times faster than .NET's flush on preallocated files.</summary>
internal static class DataFlush
{
    private const int Interrupted = 4;

    /// <exception cref="IOException">The data may be lost, even if a retry succeeds.</exception>
    public static void Flush(SafeFileHandle file)
    {
        // On macOS only .NET's flush empties the drive cache.
        if (!OperatingSystem.IsLinux())
        {
            RandomAccess.FlushToDisk(file);
            return;
        }

        while (Synchronize(file) != 0)
        {
            if (Marshal.GetLastPInvokeError() is var error and not Interrupted)
                throw new IOException($"the disk did not take what was written (error {error})");
        }
    }

    // Not LibraryImport: this file is compiled into two projects, and the mutants' compiler runs no generators.
    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Synchronize(SafeFileHandle file);
}
