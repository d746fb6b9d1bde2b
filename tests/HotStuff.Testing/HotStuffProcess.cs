using System.Diagnostics;

namespace HotStuff.Testing;

/// <summary>Runs the program <c>hotstuff</c> that this build made.</summary>
public static class HotStuffProcess
{
    private const int Terminate = 15;

    private static readonly TimeSpan DefaultBound = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan TidyBound = TimeSpan.FromSeconds(30);

    /// <summary>The folder that contains the program.</summary>
    public static string Folder { get; } = Checkout.OutputOf("src/HotStuff.Host");

    /// <summary>The program's executable.</summary>
    public static string Program { get; } = TestProcess.ExecutableOf(Path.Combine(Folder, "hotstuff.dll"));

    /// <summary>Runs the program to completion, and fails after the timeout.</summary>
    public static Task<ProcessResult> RunAsync(TimeSpan bound, params string[] arguments) => RunAsync(_ => { }, bound, arguments);

    /// <summary>The same, after <paramref name="configure"/> has changed how the process starts.</summary>
    public static async Task<ProcessResult> RunAsync(Action<ProcessStartInfo> configure, TimeSpan bound, string[] arguments)
    {
        using var process = Start(configure, arguments);
        process.StandardInput.Close();
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        using var timeout = new CancellationTokenSource(bound);
        try
        {
            await process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            await EndAsync(process);
            Assert.Fail(
                $"hotstuff {string.Join(' ', arguments)} did not end within {bound.TotalSeconds} s. "
                + $"It wrote:\n{await output}\n{await error}");
        }

        return new ProcessResult(process.ExitCode, await output, await error);
    }

    /// <summary>Sends SIGTERM before killing, so that the program can clean up, for example the disks that chaos mounts.</summary>
    private static async Task EndAsync(TestProcess process)
    {
        if (!OperatingSystem.IsWindows())
            process.Signal(Terminate);
        await process.WaitForExitAsync().WaitAsync(TidyBound).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        process.Kill(entireProcessTree: true);
    }

    /// <summary>Runs the program to completion, for at most a minute.</summary>
    public static Task<ProcessResult> RunAsync(params string[] arguments) => RunAsync(DefaultBound, arguments);

    /// <summary>Starts the program, with pipes for its standard streams.</summary>
    public static TestProcess Start(params string[] arguments) => Start(_ => { }, arguments);

    /// <summary>The same, after <paramref name="configure"/> has changed how the process starts.</summary>
    public static TestProcess Start(Action<ProcessStartInfo> configure, string[] arguments)
    {
        var info = new ProcessStartInfo(Program, arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        configure(info);
        return TestProcess.Start(info);
    }
}

/// <summary>A process's exit code and output.</summary>
public sealed record ProcessResult(int ExitCode, string Output, string Error)
{
    /// <summary>Standard output, with the line ends of Unix on every platform.</summary>
    public string Output { get; } = WithUnixLineEnds(Output);

    /// <summary>Standard error, with the line ends of Unix on every platform.</summary>
    public string Error { get; } = WithUnixLineEnds(Error);

    /// <summary>The lines of standard error.</summary>
    public IReadOnlyList<string> ErrorLines => Error.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Asserts this exit code, and exactly one line with the reason.</summary>
    public string FailedWith(int exitCode)
    {
        Assert.True(ExitCode == exitCode, $"exit code {ExitCode}, expected {exitCode}; it wrote:\n{Output}\n{Error}");
        return Assert.Single(ErrorLines);
    }

    /// <summary>Asserts that the process succeeded.</summary>
    public string Succeeded()
    {
        Assert.True(ExitCode == 0, $"exit code {ExitCode}; it wrote:\n{Output}\n{Error}");
        return Output;
    }

    internal static string WithUnixLineEnds(string text) => text.Replace(Environment.NewLine, "\n", StringComparison.Ordinal);
}
