using System.Diagnostics;
using System.Text;

namespace HotStuff.Testing;

/// <summary>A program that runs in a folder until it is interrupted.</summary>
public sealed class SampleProcess : IDisposable
{
    private const int Interrupt = 2;

    /// <summary>The timeout for any operation, generous enough for a busy machine.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    private readonly TestProcess _process;
    private readonly Task<string> _errors;
    private readonly StringBuilder _output = new();

    /// <summary>Starts a program in a folder.</summary>
    public SampleProcess(string program, string folder, params string[] arguments)
        : this(new ProcessStartInfo(program, arguments) { WorkingDirectory = folder })
    {
    }

    /// <summary>Starts a program, and redirects its output.</summary>
    public SampleProcess(ProcessStartInfo start)
    {
        start.UseShellExecute = false;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        _process = TestProcess.Start(start);
        _errors = _process.StandardError.ReadToEndAsync();
    }

    /// <summary>The process id.</summary>
    public int Id => _process.Id;

    /// <summary>Reads lines until one contains a text; fails when there is none.</summary>
    public async Task<string> LineWithAsync(string text)
    {
        using var timeout = new CancellationTokenSource(Bound);
        while (await _process.StandardOutput.ReadLineAsync(timeout.Token) is { } line)
        {
            _output.AppendLine(line);
            if (line.Contains(text, StringComparison.Ordinal))
                return line;
        }

        Assert.Fail($"the program never wrote '{text}', but:\n{_output}\n{await _errors}");
        return "";
    }

    /// <summary>Sends Ctrl-C, and waits for the program to exit.</summary>
    public async Task<ProcessResult> InterruptAsync()
    {
        _process.Signal(Interrupt);
        return await EndAsync();
    }

    /// <summary>Waits for the program to exit.</summary>
    public async Task<ProcessResult> EndAsync()
    {
        using var timeout = new CancellationTokenSource(Bound);
        _output.Append(await _process.StandardOutput.ReadToEndAsync(timeout.Token));
        await _process.WaitForExitAsync(timeout.Token);
        return new ProcessResult(_process.ExitCode, _output.ToString(), await _errors);
    }

    /// <summary>Kills the program if it is still running.</summary>
    public void Dispose() => _process.Dispose();
}
