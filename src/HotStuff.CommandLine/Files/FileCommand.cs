using System.CommandLine;
using HotStuff.Storage;

namespace HotStuff.CommandLine;

/// <summary>A command that reads or writes backups or exports, which may be pipes (docs/operate/backup.md, "Use pipes").</summary>
internal abstract class FileCommand(string name, string description) : HostCommand(name, description)
{
    protected sealed override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        ProcessSignals.SurviveFileSizeLimit();
        ScratchDirectory.Sweep(Path.GetTempPath());
        using var files = new CommandFiles(cancellationToken);
        try
        {
            return await RunAsync(arguments, files, cancellationToken);
        }
        catch (Exception problem) when (Ending.Of(problem) is { } ending)
        {
            // Ctrl-C also ends the other commands of a pipeline, which causes errors here.
            cancellationToken.ThrowIfCancellationRequested();
            throw new ProblemException(files.Named(ending.Reason), ending.ExitCode, problem);
        }
    }

    /// <summary>Returns the exit code.</summary>
    protected abstract Task<int> RunAsync(ParseResult arguments, CommandFiles files, CancellationToken cancellationToken);
}
