using System.Diagnostics;
using System.Globalization;

namespace HotStuff.Host.Tests.Terminals;

/// <summary>Runs the real executable on a pseudo-terminal, which the program <c>script</c> makes.</summary>
internal static class TerminalProcess
{
    /// <summary>Why there is no pseudo-terminal here; null when there is one.</summary>
    public static string? Missing() => OperatingSystem.IsLinux() && File.Exists("/usr/bin/script") && File.Exists("/dev/ptmx")
        ? null
        : "script(1) of util-linux and /dev/ptmx";

    /// <summary>Starts a shell command on a terminal of this size. Its standard input is typed into the terminal.</summary>
    public static TestProcess Start(int columns, int rows, string line)
    {
        var size = string.Create(CultureInfo.InvariantCulture, $"stty cols {columns} rows {rows}");
        var info = new ProcessStartInfo("/usr/bin/script", ["--quiet", "--return", "--command", $"{size}; {line}", "/dev/null"])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment =
            {
                ["TERM"] = "xterm",
                ["SHELL"] = "/bin/sh",
                ["PATH"] = $"{HotStuffProcess.Folder}:{Environment.GetEnvironmentVariable("PATH")}",
            },
        };
        info.Environment.Remove("NO_COLOR");
        return TestProcess.Start(info);
    }

    /// <summary>Runs a <c>hotstuff</c> command to completion and returns the terminal's output.</summary>
    public static Task<ProcessResult> RunAsync(int columns, int rows, params string[] arguments) =>
        RunProgramAsync(columns, rows, ["hotstuff", .. arguments]);

    /// <summary>The same for the program that the first word names.</summary>
    public static async Task<ProcessResult> RunProgramAsync(int columns, int rows, string[] words)
    {
        using var process = Start(columns, rows, $"exec {string.Join(' ', words.Select(word => $"'{word}'"))}");
        var output = process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync().WaitAsync(Running.Processes.RunBound);
        return new ProcessResult(process.ExitCode, await output, Error: "");
    }
}

/// <summary>A test that needs a pseudo-terminal, and is skipped without one.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class TerminalFactAttribute : FactAttribute
{
    public TerminalFactAttribute()
    {
        if (TerminalProcess.Missing() is { } missing)
            Skip = $"needs {missing}";
    }
}

/// <summary>The same for a theory.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class TerminalTheoryAttribute : TheoryAttribute
{
    public TerminalTheoryAttribute()
    {
        if (TerminalProcess.Missing() is { } missing)
            Skip = $"needs {missing}";
    }
}
