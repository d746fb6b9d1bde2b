using System.Diagnostics;

namespace HotStuff.Laboratory;

/// <summary>A process that outlives this one, tracked by a pid file. Disposal leaves it running.</summary>
/// <param name="pidFile">The path of the pid file.</param>
/// <param name="stopBound">How long the process may take to stop before it is killed.</param>
/// <param name="start">Starts the process, with its errors redirected.</param>
internal sealed class LastingProcess(string pidFile, TimeSpan stopBound, Func<Process> start) : IDisposable
{
    private Process? _started;
    private string? _errors;

    /// <summary>Whether this object has started the process.</summary>
    public bool IsNew => _started is not null;

    /// <summary>Null if the process is not running.</summary>
    public int? Id
    {
        get
        {
            using var process = PidFile.FindRunning(pidFile);
            return process?.Id;
        }
    }

    /// <summary>Starts the process if it is stopped, but only once. Returns its errors once it has exited; otherwise null.</summary>
    public string? Check()
    {
        if (_started is { HasExited: true })
            return _errors ??= _started.StandardError.ReadToEnd().Trim();
        if (_started is null && Id is null)
        {
            _started = start();
            PidFile.Write(pidFile, _started);
        }

        return null;
    }

    /// <summary>Returns whether the process was running.</summary>
    public async Task<bool> StopAsync()
    {
        using var process = PidFile.FindRunning(pidFile);
        if (process is not null)
        {
            ProcessSignals.Terminate(process);
            await ProcessSignals.WaitOrKillAsync(process, stopBound);
        }

        // Its folder may be gone too.
        if (File.Exists(pidFile))
            File.Delete(pidFile);
        return process is not null;
    }

    public void Dispose() => _started?.Dispose();
}
