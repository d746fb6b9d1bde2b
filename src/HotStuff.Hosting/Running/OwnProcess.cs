using System.Diagnostics;
using System.Runtime.InteropServices;

namespace HotStuff.Hosting;

/// <summary>The current process.</summary>
internal static partial class OwnProcess
{
    /// <summary>The exit code after <see cref="Kill"/> on Unix. Shells report the same for SIGKILL.</summary>
    public const int KilledCode = 137;

    private const int FailedCode = 1;

    /// <summary>Ends the process at once, so no handler or flush runs.</summary>
    public static void Kill() => End(KilledCode);

    /// <summary>The same after a failure. A provisioned service restarts after this exit code, but not after a kill.</summary>
    public static void Abort() => End(FailedCode);

    /// <summary>The same after a read that hangs, which a restart cures. On Unix the exit code is EX_TEMPFAIL.</summary>
    public static void ExitAfterHungRead()
    {
        // A developer may be stepping through the query.
        if (!Debugger.IsAttached)
            End(75);
    }

    /// <summary>Makes the coming exit a failure, even if the program ends with <c>return 0</c>.</summary>
    public static void FailAtExit()
    {
        Environment.ExitCode = FailedCode;
        AppDomain.CurrentDomain.ProcessExit += (_, _) =>
        {
            if (Environment.ExitCode == 0)
                Environment.ExitCode = FailedCode;
        };
    }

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
