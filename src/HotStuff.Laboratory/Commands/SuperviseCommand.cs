using System.CommandLine;
using HotStuff.Cluster;
using HotStuff.Hosting;
using HotStuff.Offline;

namespace HotStuff.Laboratory;

/// <summary>
/// <c>hotstuff supervise</c>: the hidden command that keeps an owner's program apart from the terminal of <c>up</c>, and writes its output
/// to a log. Each of the two processes exits when the other does, except that a program which a read has ended is restarted.
/// </summary>
internal sealed class SuperviseCommand : HostCommand
{
    public static readonly TimeSpan StopBound = TimeSpan.FromSeconds(15);

    private const int MaxReasonLength = 500;

    private static readonly TimeSpan OutputBound = TimeSpan.FromSeconds(5);
    private static readonly LogFileSettings Rotation = new(MaxBytes: 64 * 1024 * 1024, MaxFiles: 2);

    private readonly Argument<string> _program = new("PROGRAM") { Description = "The program's .dll or executable" };
    private readonly Argument<string> _pidFile = new("FILE") { Description = "The file in the owner's folder that names this process" };

    public SuperviseCommand()
        : base("supervise", "Runs one owner's program for up.")
    {
        Hidden = true;
        Arguments.Add(_program);
        Arguments.Add(_pidFile);
    }

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var folder = new OwnerFolder(Path.GetDirectoryName(Path.GetFullPath(arguments.GetRequiredValue(_pidFile)))!);
        var program = new ServiceProgram(arguments.GetRequiredValue(_program));
        await using var log = new LogFile(folder.LogFile, Rotation);
        var running = HangFiles.RunningFileIn(Path.Combine(folder.Node, "data"));
        while (true)
        {
            var written = File.GetLastWriteTimeUtc(running);
            var (exitCode, reason) = await RunOnceAsync(program, folder, log, cancellationToken);
            if (cancellationToken.IsCancellationRequested)
                return ExitCode.Ok;
            // A program that fails to start leaves the mark of the one before it.
            var isOfRead = File.GetLastWriteTimeUtc(running) != written
                && HangFiles.ReadRunning(running)?.Read() is { Request.IsRead: true };
            if (!isOfRead || exitCode == OwnProcess.KilledCode)
                throw new ProblemException($"the program exited with code {exitCode}: {reason}");
        }
    }

    private static async Task<(int ExitCode, string Reason)> RunOnceAsync(
        ServiceProgram program, OwnerFolder folder, LogFile log, CancellationToken cancellationToken)
    {
        var start = program.StartInfoOfNode(folder.Node);
        start.Environment[SupervisedHost.Variable] = "1";
        using var process = program.Start(start);
        // The runtime and a host without a log explain a crash at the start of standard error.
        string? firstError = null, last = null;
        var output = Task.WhenAll(CopyAsync(process.StandardOutput), CopyAsync(process.StandardError));
        try
        {
            await process.WaitForExitAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            process.StandardInput.Close();
            await ProcessSignals.WaitOrKillAsync(process, StopBound);
        }

        // A child of the program may keep the pipes open.
        await Task.WhenAny(output, Task.Delay(OutputBound, CancellationToken.None));
        File.Delete(folder.StartedFile);
        return (process.ExitCode, string.Concat((firstError ?? last ?? "no output").Trim().Take(MaxReasonLength)));

        async Task CopyAsync(StreamReader reader)
        {
            while (await reader.ReadLineAsync(CancellationToken.None) is { } line)
            {
                if (reader == process.StandardError && ProgramChannel.After(SupervisedHost.Started, line) is null)
                    firstError ??= string.IsNullOrWhiteSpace(line) ? null : line;
                last = string.IsNullOrWhiteSpace(line) ? last : line;
                Record(line, folder, log, process.Id);
            }
        }
    }

    private static void Record(string line, OwnerFolder folder, LogFile log, int processId)
    {
        try
        {
            if (ProgramChannel.After(SupervisedHost.Started, line) is not { } addresses)
            {
                log.WriteLine(line);
                return;
            }

            File.WriteAllText($"{folder.StartedFile}.new", $"{addresses}{(addresses.Length > 0 ? ", " : "")}pid {processId}");
            File.Move($"{folder.StartedFile}.new", folder.StartedFile, overwrite: true);
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            // Keep reading when the disk is full, because a full pipe would block the program.
        }
    }
}
