using System.Diagnostics;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>A cluster that outlives this process, tracked by pid files.</summary>
internal sealed class LastingCluster(ClusterDirectory directory, Genesis genesis)
{
    private static readonly TimeSpan StopBound = TimeSpan.FromSeconds(15);

    public ClusterDirectory Directory => directory;

    public Genesis Genesis => genesis;

    /// <summary>The epoch file for the replicas that are started, if any.</summary>
    public string? EpochFile { get; set; }

    /// <summary>The latest epoch at the last start. Only the genesis file's replicas are started and stopped.</summary>
    public EpochConfiguration Latest { get; private set; } = EpochChain.TrustedBy(genesis).Latest;

    /// <summary>The genesis file's replicas, at their latest known addresses.</summary>
    public IReadOnlyList<Validator> Replicas =>
        [.. genesis.Validators.Select(founder => genesis.Moves.Apply(Latest.Find(founder.Replica) ?? founder))];

    public static LastingCluster Create(ClusterDirectory directory, ClusterSpec spec)
    {
        // Check now, because the ports cannot be changed once the cluster exists.
        for (var i = 0; i < spec.Replicas; i++)
            PortProbe.RequireFree(spec.Ports.Of(i), new ReplicaId(i).ToString());
        return new(directory, spec.CreateFiles(directory));
    }

    public static LastingCluster Open(ClusterDirectory directory) => new(directory, directory.LoadGenesis());

    /// <summary>
    /// Starts stopped and stopping replicas, and waits for their client and operator ports. If more than f fail, it stops all replicas that
    /// it started.
    /// </summary>
    /// <returns>The started replicas, and the exit reasons of failed ones.</returns>
    public async Task<(IReadOnlyCollection<ReplicaId> Started, IReadOnlyDictionary<ReplicaId, string> Broken)> StartAsync(
        TimeSpan bound, CancellationToken cancellationToken)
    {
        var missing = Genesis.Committee.Members.Where(id => ProcessId(id) is null).ToArray();
        var (started, broken) = (new Dictionary<ReplicaId, Process>(), new Dictionary<ReplicaId, string>());
        foreach (var id in missing)
        {
            var address = Replicas[id.Index].Address;
            if (PortProbe.Problem(address.Ports, id.ToString(), address.Host) is { } busy)
                broken[id] = busy;
        }

        if (broken.Count > Genesis.Committee.MaxFaulty)
            throw ProblemException.Usage(broken.Values.First());
        var start = Stopwatch.GetTimestamp();
        try
        {
            foreach (var id in missing.Except(broken.Keys))
                started[id] = Start(id);
            do
            {
                Latest = await Readiness.WaitAsync(
                    Genesis, [.. Genesis.Committee.Members], Late, 2 * bound, cancellationToken, mayMiss: Genesis.Committee.MaxFaulty);
            }
            while (Genesis.Committee.Members.Any(id => IsExpected(id) && ProcessId(id) is null));

            foreach (var id in broken.Keys.Where(id => ProcessId(id) is null))
                File.Delete(Directory.PidFile(id));
            var running = Replicas.Where(validator => IsExpected(validator.Replica)).ToList();
            if (Pages.AreServed(Directory))
                await Pages.WaitAsync(Directory, running, Problem, bound, cancellationToken);
            foreach (var id in started.Keys.Where(IsExpected))
                await Readiness.WaitForCommandsAsync(
                    Directory.NodeSettings(id).Commands, Replicas[id.Index].Address.Ports, bound, cancellationToken);
        }
        catch
        {
            await Task.WhenAll(started.Keys.Select(StopOneAsync));
            throw;
        }
        finally
        {
            foreach (var process in started.Values)
                process.Dispose();
        }

        return (started.Keys, broken);

        bool IsExpected(ReplicaId id) => !broken.ContainsKey(id) && Latest.Committee.Contains(id);

        // A late replica is reported as failed, but is left running like the others.
        string? Late(ReplicaId id) => Problem(id) ?? (Stopwatch.GetElapsedTime(start) > bound
            ? broken[id] = $"replica {id} is not ready after {bound.TotalSeconds:0} s (log: {Directory.LogFile(id)})"
            : null);

        string? Problem(ReplicaId id)
        {
            if (broken.TryGetValue(id, out var known))
                return known;
            if (started.TryGetValue(id, out var process) && process.HasExited)
                broken[id] = $"replica {id} stopped: {LastLine(id, process.StandardError)} (log: {Directory.LogFile(id)})";
            else if (!started.ContainsKey(id) && ProcessId(id) is null)
                started[id] = Start(id);
            return broken.GetValueOrDefault(id);
        }
    }

    /// <summary>Null if the replica is not running.</summary>
    public int? ProcessId(ReplicaId id)
    {
        using var process = PidFile.FindRunning(Directory.PidFile(id));
        return process?.Id;
    }

    /// <summary>Stops all replicas; returns how many were running.</summary>
    public async Task<int> StopAsync()
    {
        var stopped = await Task.WhenAll(Genesis.Committee.Members.Select(StopOneAsync));
        return stopped.Count(ran => ran);
    }

    private Process Start(ReplicaId id)
    {
        var info = Executable.StartInfo([.. Directory.NodeArguments(id), "--own-session"]);
        if (EpochFile is not null)
            info.Environment["HOTSTUFF__NEXT_EPOCH_FILE"] = Path.GetFullPath(EpochFile);
        // The Windows counterpart of --own-session: closing a console terminates its processes.
        info.CreateNoWindow = true;
        var process = CpuAffinity.Start(info, id.Index, Genesis.Committee.Size)
            ?? throw new ProblemException($"replica {id} could not be started");
        PidFile.Write(Directory.PidFile(id), process);
        return process;
    }

    private async Task<bool> StopOneAsync(ReplicaId id)
    {
        var path = Directory.PidFile(id);
        using var process = PidFile.FindRunning(path);
        if (process is not null)
        {
            ProcessSignals.Terminate(process);
            await ProcessSignals.WaitOrKillAsync(process, StopBound);
        }
        else if (IsKeyInUse(id))
        {
            throw new ProblemException(
                $"replica {id} is running, but {path} does not name its process; "
                + $"stop the process that the last 'ready' line in {Directory.LogFile(id)} names");
        }

        File.Delete(path);
        return process is not null;
    }

    private bool IsKeyInUse(ReplicaId id)
    {
        if (!File.Exists(Directory.KeyFile(id)))
            return false;
        try
        {
            KeyLock.Acquire(Directory.KeyFile(id)).Dispose();
            return false;
        }
        catch (ConfigurationProblemException)
        {
            return true;
        }
    }

    private static string LastLine(ReplicaId id, StreamReader errors)
    {
        var lines = errors.ReadToEnd().Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return ReplicaProcess.WithoutProgram(lines.LastOrDefault() ?? "no output")
            .Replace($"replica {id} stopped: ", "", StringComparison.Ordinal);
    }
}
