using System.Diagnostics;
using HotStuff.Consensus;

namespace HotStuff.Laboratory;

/// <summary>One replica, or its signer, as a child process.</summary>
internal sealed class ReplicaProcess : IAsyncDisposable
{
    private readonly Process _process;
    private readonly Task _reading;
    private volatile string? _lastErrorLine;

    private ReplicaProcess(ReplicaId id, Process process)
    {
        Id = id;
        _process = process;
        ProcessId = process.Id;
        // Read both outputs all the time, because a full pipe would block the child.
        _reading = Task.WhenAll(
            ReadAsync(process.StandardOutput, static _ => { }),
            ReadAsync(process.StandardError, line => _lastErrorLine = string.IsNullOrWhiteSpace(line) ? _lastErrorLine : line));
    }

    public ReplicaId Id { get; }

    public int ProcessId { get; }

    public bool HasExited => _process.HasExited;

    public string ExitReason => _lastErrorLine is { } line ? WithoutProgram(line) : $"it exited with code {_process.ExitCode}";

    /// <summary>Strips the program's name, which the enclosing message already has.</summary>
    internal static string WithoutProgram(string line) =>
        line.StartsWith("hotstuff: ", StringComparison.Ordinal) ? line["hotstuff: ".Length..] : line;

    /// <summary>Starts a replica that cannot outlive this process. By default, the program is the tool.</summary>
    public static ReplicaProcess Start(
        ReplicaId id, int replicas, IEnumerable<string> arguments, string? program = null, bool detached = false)
    {
        var info = Executable.StartInfo([.. arguments, "--parent-pipe"], program);
        if (detached)
            ProcessSignals.Detach(info);
        var process = CpuAffinity.Start(info, id.Index, replicas) ?? throw new ProblemException($"replica {id} could not be started");
        return new ReplicaProcess(id, process);
    }

    /// <summary>Waits for the exit and the end of all output, and returns the exit code.</summary>
    public async Task<int> ExitAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(_process.WaitForExitAsync(cancellationToken), _reading).WaitAsync(cancellationToken);
        return _process.ExitCode;
    }

    /// <summary>Sends SIGTERM, then SIGKILL after <paramref name="bound"/>.</summary>
    public async Task StopAsync(TimeSpan bound)
    {
        if (_process.HasExited)
            return;
        ProcessSignals.Terminate(_process);
        await ProcessSignals.WaitOrKillAsync(_process, bound);
    }

    /// <summary>Sends SIGKILL, unless the process has exited.</summary>
    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync(CancellationToken.None);
        _process.Dispose();
    }

    /// <summary>
    /// Reads on a dedicated thread. An asynchronous read would block a pool thread for the replica's lifetime. A few replicas would starve
    /// the pool, which does not grow on a busy machine.
    /// </summary>
    private static Task ReadAsync(StreamReader output, Action<string> take) => Task.Factory.StartNew(
        () =>
        {
            using (output)
            {
                while (output.ReadLine() is { } line)
                    take(line);
            }
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);
}
