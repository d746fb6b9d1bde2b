using System.Diagnostics;
using System.Runtime.InteropServices;

namespace HotStuff.Hosting;

/// <summary>The current process.</summary>
internal static partial class OwnProcess
{
    /// <summary>The exit code after <see cref="Kill"/> on Unix. Shells report the same for SIGKILL.</summary>
    public const int KilledCode = 137;

    /// <summary>Ends the process at once, so no handler or flush runs.</summary>
    public static void Kill() => End(KilledCode);

    /// <summary>The same after a failure. A provisioned service restarts after this exit code, but not after a kill.</summary>
    public static void Abort() => End(1);

    /// <summary>The same after a failure that a restart cures. On Unix the exit code is EX_TEMPFAIL.</summary>
    public static void ExitForRestart() => End(75);

    private static void End(int code)
    {
        if (OperatingSystem.IsWindows())
        {
            using var process = Process.GetCurrentProcess();
            process.Kill();
            return;
        }

        // Not SIGKILL: a container's PID 1 ignores its own, and systemd could not tell it from that of the out-of-memory killer.
        ExitAtOnce(code);
    }

    [LibraryImport("libc", EntryPoint = "_exit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void ExitAtOnce(int code);
}
