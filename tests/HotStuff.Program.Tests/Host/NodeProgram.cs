using System.ComponentModel;
using System.Diagnostics;

namespace HotStuff.Host.Tests;

/// <summary>Runs the repository's Node.js programs.</summary>
internal static class NodeProgram
{
    /// <summary>The reason why they cannot run here; null if they can.</summary>
    public static string? Missing()
    {
        try
        {
            return RunInAsync(folder: "", "node", "--version").GetAwaiter().GetResult().ExitCode == 0 ? null : "a node that runs";
        }
        catch (Win32Exception)
        {
            return "node";
        }
    }

    /// <summary>Runs a file of the repository to completion.</summary>
    public static Task<ProcessResult> RunAsync(string file, params string[] arguments) =>
        RunInAsync(folder: "", "node", [Path.Combine(Checkout.Root, file), .. arguments]);

    /// <summary>Runs <c>node</c> or <c>npm</c> in a folder.</summary>
    public static async Task<ProcessResult> RunInAsync(string folder, string program, params string[] arguments)
    {
        var info = new ProcessStartInfo(program == "npm" && OperatingSystem.IsWindows() ? "npm.cmd" : program, arguments)
        {
            WorkingDirectory = folder,
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = TestProcess.Start(info);
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
        return new ProcessResult(process.ExitCode, await output, await error);
    }
}

/// <summary>A test that is skipped where Node.js is missing.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class NodeFactAttribute : FactAttribute
{
    public NodeFactAttribute()
    {
        if (NodeProgram.Missing() is { } missing)
            Skip = $"needs {missing}";
    }
}
