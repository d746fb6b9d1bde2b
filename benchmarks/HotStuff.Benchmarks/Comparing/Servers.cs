using System.Diagnostics;

namespace HotStuff.Benchmarks;

/// <summary>The processes of one cluster, with a temporary working directory.</summary>
internal sealed class Servers(CancellationToken cancellation) : IDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(5);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("hotstuff-compare-");
    private readonly List<Process> _running = [];
    private volatile string? _lastLine;

    public TimeSpan MeanCpu => TimeSpan.FromTicks((long)Refreshed().Average(process => process.TotalProcessorTime.Ticks));

    public TimeSpan[] Cpu => [.. Refreshed().Select(process => process.TotalProcessorTime)];

    public long MaxResidentBytes => Refreshed().Max(process => process.WorkingSet64);

    public string PathOf(string file) => Path.Combine(_directory.FullName, file);

    public void Start(string program, FormattableString arguments, string folder = "")
    {
        var process = Process.Start(new ProcessStartInfo(program, FormattableString.Invariant(arguments))
        {
            WorkingDirectory = Directory.CreateDirectory(PathOf(folder)).FullName,
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _running.Add(process);
        // An asynchronous read of a pipe would hold a thread of the pool, which the load needs.
        foreach (var output in (StreamReader[])[process.StandardOutput, process.StandardError])
            new Thread(() => Drain(output)) { IsBackground = true }.Start();
    }

    /// <summary>Runs a program to its end.</summary>
    public async Task RunAsync(string program, FormattableString arguments, string folder = "")
    {
        Start(program, arguments, folder);
        await _running[^1].WaitForExitAsync(cancellation).WaitAsync(Bound, cancellation);
        using var process = _running[^1];
        _running.Remove(process);
        if (process.ExitCode != 0)
            throw new IOException($"{program} exited with code {process.ExitCode}: {_lastLine}");
    }

    /// <summary>Retries a request until the starting servers respond to it.</summary>
    public async Task UntilAsync(Func<Task> request)
    {
        var started = Stopwatch.GetTimestamp();
        while (!_running.Exists(process => process.HasExited))
        {
            try
            {
                await request().WaitAsync(cancellation);
                return;
            }
            catch (HttpRequestException) when (Stopwatch.GetElapsedTime(started) < Bound)
            {
                await Task.Delay(50, cancellation);
            }
        }

        throw new IOException($"a server exited: {_lastLine}");
    }

    /// <summary>Stops the servers cleanly, and keeps their files.</summary>
    public async Task StopAsync()
    {
        await RunAsync("sh", $"-c \"kill {string.Join(' ', _running.Select(process => process.Id))}\"");
        await Task.WhenAll(_running.Select(process => process.WaitForExitAsync(cancellation))).WaitAsync(Bound, cancellation);
        _running.ForEach(process => process.Dispose());
        _running.Clear();
    }

    public void Dispose()
    {
        foreach (var process in _running)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        _directory.Delete(recursive: true);
    }

    private List<Process> Refreshed()
    {
        _running.ForEach(process => process.Refresh());
        return _running;
    }

    private void Drain(StreamReader output)
    {
        while (output.ReadLine() is { } line)
            _lastLine = line;
    }
}
