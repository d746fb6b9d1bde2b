using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace HotStuff.Laboratory;

/// <summary>Stores a replica's process id, with its start time to detect pid reuse.</summary>
internal static class PidFile
{
    // Start times are computed from the boot time and can differ a little from reading to reading.
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(2);

    public static void Write(string path, Process process) => File.WriteAllText(
        path, string.Create(CultureInfo.InvariantCulture, $"{process.Id} {process.StartTime.ToUniversalTime():O}\n"));

    /// <summary>The process that the file names, if it still runs. The caller disposes it.</summary>
    public static Process? FindRunning(string path)
    {
        if (!File.Exists(path))
            return null;

        var fields = File.ReadAllText(path).Split(' ', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (fields.Length != 2
            || !int.TryParse(fields[0], NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            || !DateTimeOffset.TryParse(fields[1], CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind, out var started))
        {
            throw new ProblemException($"{path} is not a pid file; remove it if no replica of this directory runs");
        }

        Process? process = null;
        try
        {
            process = Process.GetProcessById(id);
            if (!process.HasExited && !IsDead(id) && IsSame(process, started, path))
                return process;
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or Win32Exception)
        {
            // The process is gone or belongs to another user.
        }

        process?.Dispose();
        return null;
    }

    // Setting the clock shifts start times on Linux. The key file or pid file in the command line then identifies the process.
    private static bool IsSame(Process process, DateTimeOffset started, string path) =>
        (process.StartTime.ToUniversalTime() - started.UtcDateTime).Duration() < Tolerance
        || HasArgument(process, Path.ChangeExtension(Path.GetFullPath(path), "key"))
        || (HasArgument(process, "supervise") && HasArgument(process, path));

    private static bool HasArgument(Process process, string argument) =>
        ReadProc(process.Id, "cmdline")?.Split('\0').Contains(argument, StringComparer.Ordinal) == true;

    // A zombie keeps its pid. The state follows the parenthesized name, which may itself contain parentheses (proc_pid_stat(5)).
    private static bool IsDead(int id) => ReadProc(id, "stat")?.Split(')')[^1] is [' ', 'Z' or 'X', ..];

    /// <summary>Reads a file of Linux's <c>/proc</c>. Returns null on other systems and for exited processes.</summary>
    private static string? ReadProc(int id, string file)
    {
        try
        {
            return File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{id}/{file}"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
