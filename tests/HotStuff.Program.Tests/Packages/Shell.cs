using System.Diagnostics;

namespace HotStuff.Packages.Tests;

/// <summary>Runs programs in a folder, as a user types them.</summary>
/// <param name="folder">The working directory.</param>
/// <param name="environment">Environment variables in addition to those of the tests.</param>
internal sealed class Shell(string folder, IReadOnlyDictionary<string, string> environment)
{
    /// <summary>The timeout for a command.</summary>
    public static readonly TimeSpan Bound = TimeSpan.FromMinutes(3);

    /// <summary>Runs a program to completion, and fails unless it succeeds in time.</summary>
    /// <returns>The program's output.</returns>
    public async Task<string> RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(StartInfo(program, arguments))!;
        process.StandardInput.Close();
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        using var timeout = new CancellationTokenSource(Bound);
        try
        {
            await process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
        }

        var written = await output;
        var typed = $"{program} {string.Join(' ', arguments)}";
        Assert.True(process.ExitCode == 0, $"{typed}: exit code {process.ExitCode}\n{written}\n{await error}");
        return written;
    }

    /// <summary>Starts Bash, for commands that share variables and background processes.</summary>
    public Terminal OpenTerminal() => new(StartInfo("bash", []));

    private ProcessStartInfo StartInfo(string program, string[] arguments)
    {
        var info = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in environment)
            info.Environment[name] = value;

        // An MSBuild node would keep running, and hold open the pipes that are read here.
        info.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        return info;
    }
}
