using System.Diagnostics;

namespace HotStuff.Laboratory;

/// <summary>Starts and stops one owner's program, through a <see cref="SuperviseCommand"/>. Disposal leaves it running.</summary>
internal sealed class OwnerProcess(OwnerFolder folder) : IDisposable
{
    private Process? _supervisor;

    public OwnerFolder Folder => folder;

    /// <summary>Whether this object has started the program.</summary>
    public bool IsNew => _supervisor is not null;

    /// <summary>Why the program that this object started has exited; null if it has not.</summary>
    public string? Failure { get; private set; }

    /// <summary>The program's web addresses and process id; null unless its host had started at the last <see cref="Check"/>.</summary>
    public string? Summary { get; private set; }

    /// <summary>Starts the program if it is stopped, but only once. Returns the <see cref="Failure"/>.</summary>
    public string? Check(ServiceProgram program)
    {
        if (_supervisor is null)
        {
            using var running = PidFile.FindRunning(folder.PidFile);
            _supervisor = running is null ? Start(program) : null;
        }
        else if (Failure is null && _supervisor.HasExited)
        {
            var reason = ReplicaProcess.WithoutProgram(_supervisor.StandardError.ReadToEnd().Trim());
            Failure = $"{folder.Name}: {(reason.Length > 0 ? reason : "the program was stopped")} (log: {folder.LogFile})";
        }

        Summary = Failure is null ? ReadSummary() : null;
        return Failure;
    }

    /// <summary>Returns whether the program was running.</summary>
    public async Task<bool> StopAsync()
    {
        using var supervisor = PidFile.FindRunning(folder.PidFile);
        if (supervisor is null)
            return false;
        ProcessSignals.Terminate(supervisor);
        await ProcessSignals.WaitOrKillAsync(supervisor, 2 * SuperviseCommand.StopBound);
        File.Delete(folder.PidFile);
        return true;
    }

    public void Dispose() => _supervisor?.Dispose();

    private Process Start(ServiceProgram program)
    {
        File.Delete(folder.StartedFile);
        var info = Executable.StartInfo(["supervise", program.FullPath, folder.PidFile]);
        // On Windows, closing a console terminates its processes.
        info.CreateNoWindow = true;
        var supervisor = Process.Start(info)!;
        PidFile.Write(folder.PidFile, supervisor);
        return supervisor;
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
