using System.ComponentModel;
using System.Diagnostics;
using HotStuff.Offline;

namespace HotStuff.CommandLine;

/// <summary>A service's own program, which runs its state machine on files in a process of its own, without starting its replica.</summary>
internal sealed class ServiceProgram
{
    /// <exception cref="ProblemException">There is no such file.</exception>
    public ServiceProgram(string path) => FullPath = File.Exists(path)
        ? Path.GetFullPath(path)
        : throw ProblemException.Usage($"there is no program '{path}'; pass the path of its .dll or executable");

    public string FullPath { get; }

    /// <summary>Has the program carry out a plan, whose paths must be absolute. Returns the plan's report.</summary>
    /// <exception cref="ProblemException">The program failed.</exception>
    public async Task<string> RunAsync(OfflinePlan plan, CancellationToken cancellation)
    {
        var folder = Directory.CreateTempSubdirectory("hotstuff-plan-");
        try
        {
            var planFile = Path.Combine(folder.FullName, "plan.json");
            plan.Save(planFile);
            var (exitCode, lines) = await RunAsync(OfflinePlan.Variable, planFile, plan.GenesisFile, cancellation);
            if (exitCode == 0 && File.Exists(OfflinePlan.ReportFileOf(planFile)))
                return await File.ReadAllTextAsync(OfflinePlan.ReportFileOf(planFile), cancellation);
            throw new ProblemException(exitCode == 0 || Array.Exists(lines, IsAboutUnknownSetting)
                ? $"{FullPath} cannot run offline: name the service's program, built with this version of HotStuff.Hosting"
                : Printable.Of(exitCode == 1 && lines is [var reason, ..] ? reason : Failure(exitCode, lines)));
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        static bool IsAboutUnknownSetting(string line) => line.Contains("offline-file", StringComparison.OrdinalIgnoreCase)
            || line.Contains("offline_file", StringComparison.OrdinalIgnoreCase);

        string Failure(int exitCode, string[] lines) => $"{FullPath} failed (exit code {exitCode}): {string.Join(' ', lines.Take(2))}";
    }

    /// <summary>Runs the program in the folder of the plan. Returns the lines of its standard error, then those of its output.</summary>
    public async Task<(int ExitCode, string[] Lines)> RunAsync(
        string variable, string planFile, string genesisFile, CancellationToken cancellation)
    {
        var start = FullPath.EndsWith(".dll", StringComparison.OrdinalIgnoreCase)
            ? new ProcessStartInfo("dotnet", [FullPath])
            : new ProcessStartInfo(FullPath);
        (start.WorkingDirectory, start.RedirectStandardOutput, start.RedirectStandardError) = (Path.GetDirectoryName(planFile), true, true);
        start.Environment[variable] = planFile;
        // An application may resolve its client before it starts the host, and the client reads this file.
        start.Environment["HOTSTUFF__GENESIS_FILE"] = genesisFile;
        start.Environment["DOTNET_CONTENTROOT"] = Path.GetDirectoryName(FullPath);
        // The caller removes this folder, even if it has killed the program while that had a backup unpacked.
        start.Environment["TMPDIR"] = start.Environment["TMP"] = start.WorkingDirectory;
        using var process = Start(start);
        await using var stop = cancellation.Register(() => process.Kill(entireProcessTree: true));
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(cancellation), process.StandardError.ReadToEndAsync(cancellation));
        await process.WaitForExitAsync(cancellation);
        return (process.ExitCode,
            $"{await errors}\n{await output}".Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));
    }

    private Process Start(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception problem)
        {
            throw new ProblemException($"{FullPath} cannot be started: {problem.Message}", problem);
        }
    }
}
