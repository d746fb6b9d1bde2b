using System.Diagnostics;
using HotStuff.Offline;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.CommandLine;

/// <summary>The request from which a service's program did not return, and what happened instead.</summary>
internal sealed record UnfinishedRequest(RequestMark Mark, string Problem);

/// <summary>Names the request in which a service's program hangs or crashes while it executes stored blocks.</summary>
internal sealed class ProgramWatch : IDisposable
{
    private readonly IDisposable _file;
    private readonly RunningRequest _running;

    /// <summary>Asks the program to mark its requests in a file of its working directory.</summary>
    public ProgramWatch(ProcessStartInfo start)
    {
        var path = start.Environment[ProgramChannel.RunningVariable] = Path.Combine(start.WorkingDirectory, "running");
        var file = MappedFile.Create(path, RunningRequest.Bytes);
        (_file, _running) = (file, new RunningRequest(file.Memory));
    }

    /// <summary>Waits until the program exits, and kills it if a request exceeds the timeout.</summary>
    public async Task<UnfinishedRequest?> WaitAsync(Process process, TimeSpan? timeout)
    {
        var (detector, exit) = (new HangDetector(_running, timeout), process.WaitForExitAsync(CancellationToken.None));
        while (await Task.WhenAny(exit, Task.Delay(HangDetector.Interval, CancellationToken.None)) != exit)
        {
            if (!detector.Poll() || _running.Read() is not { IsHung: true } hung)
                continue;
            var problem = $"has been running for {detector.Duration.TotalSeconds:0} s{AdviceFor(hung)}";
            if (detector.HasTimedOut)
            {
                process.Kill(entireProcessTree: true);
                await exit;
                return new UnfinishedRequest(hung, $"it {problem}");
            }

            if (detector.Duration == HangDetector.Threshold)
                await Console.Error.WriteLineAsync($"{hung} {problem}: see {NamedRequest.Manual}");
        }

        return _running.Read() is { } last ? new(last, $"the process ended with exit code {process.ExitCode}{AdviceFor(last)}") : null;
    }

    public void Dispose() => _file.Dispose();

    private static string AdviceFor(RequestMark mark) => mark.Request.IsRead ? " (--skip-reads leaves it out)" : "";
}
