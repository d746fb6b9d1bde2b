using System.Diagnostics;
using System.Runtime.InteropServices;

namespace HotStuff.Hosting;

/// <summary>The current process.</summary>
internal static partial class OwnProcess
{
    private const int SigKill = 9;

    // The exit code that shells report for a process that SIGKILL has ended.
    private const int KilledCode = 128 + SigKill;

    /// <summary>Sends SIGKILL, so no handler or flush runs.</summary>
    public static void Kill()
    {
        if (OperatingSystem.IsWindows())
        {
            using var process = Process.GetCurrentProcess();
            process.Kill();
            return;
        }

        _ = Kill(Environment.ProcessId, SigKill);
        // A container's PID 1 cannot be killed from inside.
        ExitAtOnce(KilledCode);
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Kill(int processId, int signal);

    [LibraryImport("libc", EntryPoint = "_exit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void ExitAtOnce(int code);
}
