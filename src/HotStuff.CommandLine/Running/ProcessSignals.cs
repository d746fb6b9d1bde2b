using System.Diagnostics;
using System.Runtime.InteropServices;

namespace HotStuff.CommandLine;

/// <summary>Terminates, kills, suspends and resumes processes.</summary>
internal static partial class ProcessSignals
{
    private const int SigTerm = 15;
    private const int SigFileSize = 25;
    private const nint Ignore = 1;

    // These two signals have different numbers on BSD systems.
    private static readonly int SigStop = OperatingSystem.IsMacOS() ? 17 : 19;
    private static readonly int SigContinue = OperatingSystem.IsMacOS() ? 19 : 18;

    public static void Terminate(Process process)
    {
        if (!OperatingSystem.IsWindows())
            _ = Kill(process.Id, SigTerm);
        else if (!WindowsStopEvent.TrySignal(process.Id))
            process.Kill();
    }

    /// <summary>Starts a new session, so that the terminal's hangup and Ctrl-C no longer reach this process.</summary>
    public static void LeaveTerminal()
    {
        if (!OperatingSystem.IsWindows())
            _ = SetSession();
    }

    /// <summary>Makes a write beyond <c>ulimit -f</c> fail, instead of killing this process or its children.</summary>
    public static void SurviveFileSizeLimit()
    {
        if (!OperatingSystem.IsWindows())
            _ = SetHandler(SigFileSize, Ignore);
    }

    /// <summary>Suspends the process until <see cref="Thaw"/>. Unavailable on Windows.</summary>
    public static void Freeze(int processId) => _ = Kill(processId, SigStop);

    public static void Thaw(int processId) => _ = Kill(processId, SigContinue);

    public static async Task WaitOrKillAsync(Process process, TimeSpan bound)
    {
        using var timeout = new CancellationTokenSource(bound);
        try
        {
            await process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            await process.WaitForExitAsync(CancellationToken.None);
        }
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Kill(int processId, int signal);

    [LibraryImport("libc", EntryPoint = "setsid", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetSession();

    [LibraryImport("libc", EntryPoint = "signal")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint SetHandler(int signal, nint handler);
}
