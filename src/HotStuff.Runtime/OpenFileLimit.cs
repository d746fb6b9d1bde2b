using System.Runtime.InteropServices;

namespace HotStuff;

/// <summary>How many files and sockets this process may have open.</summary>
internal static class OpenFileLimit
{
    public const int Min = 1024;

    /// <summary>The soft limit, which .NET raises to the hard limit at startup. Windows has none.</summary>
    public static int Current
    {
        get
        {
            if (OperatingSystem.IsWindows())
                return int.MaxValue;
            // RLIMIT_NOFILE
            var resource = OperatingSystem.IsLinux() ? 7 : 8;
            var limits = new ulong[2];
            return GetLimits(resource, limits) == 0 ? int.CreateSaturating(limits[0]) : Min;
        }
    }

    /// <summary>Warns about a low limit, because .NET reports running out of file descriptors as a missing assembly.</summary>
    public static string? WarningOf(int limit) =>
        limit < Min ? $"the node may open only {limit} files, and can fail with misleading errors: raise ulimit -n to {Min} or more" : null;

    [DllImport("libc", EntryPoint = "getrlimit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetLimits(int resource, [Out] ulong[] softAndHard);
}
