using System.Diagnostics;
using System.Runtime.InteropServices;

namespace HotStuff.CommandLine;

/// <summary>Terminates, kills, suspends and resumes processes.</summary>
internal static partial class ProcessSignals
{
    private const int SigFileSize = 25;
    private const nint Ignore = 1;

    // PosixSignal has no SIGSTOP, and takes positive values as the system's numbers.
    private static readonly PosixSignal SigStop = (PosixSignal)(OperatingSystem.IsMacOS() ? 17 : 19);

    public static void Terminate(Process process)
    {
        if (!OperatingSystem.IsWindows())
            process.Signal(PosixSignal.SIGTERM);
        else if (!WindowsStopEvent.TrySignal(process.Id))
            process.Kill();
    }

    /// <summary>Keeps the terminal's hangup and Ctrl-C from the process that will be started.</summary>
    public static void Detach(ProcessStartInfo info)
    {
        // On Windows it gets a hidden console. With none, each of its children would open a window.
        info.CreateNoWindow = true;
        info.StartDetached = !OperatingSystem.IsWindows();
    }

    /// <summary>Makes a write beyond <c>ulimit -f</c> fail, instead of killing this process or its children.</summary>
    public static void SurviveFileSizeLimit()
    {
        if (!OperatingSystem.IsWindows())
            _ = SetHandler(SigFileSize, Ignore);
    }

    /// <summary>Suspends the process until <see cref="Thaw"/>. Unavailable on Windows.</summary>
    public static void Freeze(int processId) => Signal(processId, SigStop);

    public static void Thaw(int processId)
    {
        if (!OperatingSystem.IsWindows())
            Signal(processId, PosixSignal.SIGCONT);
    }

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

    private static void Signal(int processId, PosixSignal signal)
    {
        using var process = Process.TryGetProcessById(processId, out var running) ? running : null;
        process?.Signal(signal);
    }

    [LibraryImport("libc", EntryPoint = "signal")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint SetHandler(int signal, nint handler);
}
