using System.Diagnostics;

namespace HotStuff.Laboratory;

/// <summary>One owner's program, which runs under a <see cref="SuperviseCommand"/>.</summary>
internal sealed class OwnerProcess(OwnerFolder folder, Lazy<ServiceProgram> program)
{
    public OwnerFolder Folder => folder;

    public LastingProcess Supervisor => field ??= new(folder.PidFile, 2 * SuperviseCommand.StopBound, Start);

    /// <summary>Why the program that this object started has exited; null if it has not.</summary>
    public string? Failure { get; private set; }

    /// <summary>The program's web addresses and process id; null unless its host had started at the last <see cref="Check"/>.</summary>
    public string? Summary { get; private set; }

    /// <summary>Starts the program if it is stopped, but only once. Returns the <see cref="Failure"/>.</summary>
    public string? Check()
    {
        if (Supervisor.Check() is { } errors)
        {
            var reason = errors.Length > 0 ? ReplicaProcess.WithoutProgram(errors) : "the program was stopped";
            Failure = $"{folder.Name}: {reason} (log: {folder.LogFile})";
        }

        Summary = Failure is null ? ReadSummary() : null;
        return Failure;
    }

    private Process Start()
    {
        File.Delete(folder.StartedFile);
        var info = Executable.StartInfo(["supervise", program.Value.FullPath, folder.PidFile]);
        ProcessSignals.Detach(info);
        return Process.Start(info)!;
    }

    private string? ReadSummary()
    {
        try
        {
            using var reader = new StreamReader(
                new FileStream(folder.StartedFile, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
            return reader.ReadToEnd();
        }
        catch (IOException)
        {
            return null;
        }
    }
}
