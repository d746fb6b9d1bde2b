using System.Diagnostics;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>The replicas of a built-in state machine on this machine. The processes outlive this one.</summary>
internal sealed class LastingCluster(ClusterDirectory directory, Genesis genesis) : IDisposable
{
    private static readonly TimeSpan StopBound = TimeSpan.FromSeconds(15);

    private readonly Dictionary<ReplicaId, string> _broken = [];

    public Genesis Genesis => genesis;

    /// <summary>The epoch file for the replicas that are started, if any.</summary>
    public string? EpochFile { get; set; }

    /// <summary>The latest epoch at the last start. Only the genesis file's replicas are started and stopped.</summary>
    public EpochConfiguration Latest { get; private set; } = EpochChain.TrustedBy(genesis).Latest;

    /// <summary>The genesis file's replicas, at their latest known addresses.</summary>
    public IReadOnlyList<Validator> Replicas =>
        [.. genesis.Validators.Select(founder => genesis.Moves.Apply(Latest.Find(founder.Replica) ?? founder))];

    /// <summary>In the order of the replicas.</summary>
    public LastingProcesses Processes => field ??= new(
        directory, [.. genesis.Committee.Validators.Select(id => new LastingProcess(directory.PidFile(id), StopBound, () => Start(id)))]);

    /// <summary>Why replicas did not start.</summary>
    public IReadOnlyDictionary<ReplicaId, string> Broken => _broken;

    public static LastingCluster Create(ClusterDirectory directory, ClusterSpec spec)
    {
        // Check now, because the ports cannot be changed once the cluster exists.
        for (var i = 0; i < spec.Replicas; i++)
            PortProbe.RequireFree(spec.Ports.Of(i), new ReplicaId(i).ToString());
        return new(directory, spec.CreateFiles(directory));
    }

    /// <summary>
    /// Starts stopped and stopping replicas, and waits for their client and operator ports. If more than f fail, it stops all replicas that
    /// it started.
    /// </summary>
    public Task StartAsync(TimeSpan bound, CancellationToken cancellationToken) => Processes.StartAsync(async () =>
    {
        var (committee, start) = (genesis.Committee, Stopwatch.GetTimestamp());
        foreach (var id in committee.Validators.Where(IsStopped))
        {
            var address = Replicas[id.Index].Address;
            if (PortProbe.Problem(address.Ports, id.ToString(), address.Host) is { } busy)
                _broken[id] = busy;
        }

        if (_broken.Count > committee.MaxFaulty)
            throw ProblemException.Usage(_broken.Values.First());
        foreach (var id in committee.Validators)
            Check(id);
        do
            Latest = await ClusterStart.WaitAsync(
                genesis, [.. committee.Validators], Late, 2 * bound, cancellationToken, committee.MaxFaulty);
        while (committee.Validators.Any(id => IsExpected(id) && IsStopped(id)));

        foreach (var id in _broken.Keys.Where(IsStopped))
            File.Delete(directory.PidFile(id));
        var running = Replicas.Where(validator => IsExpected(validator.Replica)).ToList();
        if (Pages.AreServed(directory))
            await Pages.WaitAsync(directory, running, Check, bound, cancellationToken);
        foreach (var id in committee.Validators.Where(id => Processes[id.Index].IsNew && IsExpected(id)))
        {
            await ClusterStart.WaitForCommandsAsync(
                directory.NodeSettings(id).Commands, Replicas[id.Index].Address.Ports, bound, cancellationToken);
        }

        // A late replica is reported as failed, but is left running like the others.
        string? Late(ReplicaId id) => Check(id) ?? (Stopwatch.GetElapsedTime(start) > bound
            ? _broken[id] = $"replica {id} is not ready after {bound.TotalSeconds:0} s (log: {directory.LogFile(id)})"
            : null);
    });

    /// <inheritdoc cref="LastingProcesses.StopAsync"/>
    public async Task<int> StopAsync()
    {
        var stopped = await Processes.StopAsync();
        if (genesis.Committee.Validators.Where(IsKeyInUse).ToList() is not [var id, ..])
            return stopped;
        throw new ProblemException(
            $"replica {id} is running, but {directory.PidFile(id)} does not name its process; "
            + $"stop the process that the last 'ready' line in {directory.LogFile(id)} names");
    }

    public void Dispose() => Processes.Dispose();

    private bool IsStopped(ReplicaId id) => Processes[id.Index].Id is null;

    private bool IsExpected(ReplicaId id) => !_broken.ContainsKey(id) && Latest.Committee.Contains(id);

    /// <summary>Starts the replica if it is stopped, but only once. Returns why it is broken.</summary>
    private string? Check(ReplicaId id)
    {
        if (!_broken.ContainsKey(id) && Processes[id.Index].Check() is { } errors)
        {
            var lastLine = errors.Length > 0 ? errors.Split('\n')[^1].Trim() : "no output";
            var reason = ReplicaProcess.WithoutProgram(lastLine).Replace($"replica {id} stopped: ", "", StringComparison.Ordinal);
            _broken[id] = $"replica {id} stopped: {reason} (log: {directory.LogFile(id)})";
        }

        return _broken.GetValueOrDefault(id);
    }

    private Process Start(ReplicaId id)
    {
        var info = Executable.StartInfo(directory.NodeArguments(id));
        if (EpochFile is not null)
            info.Environment["HOTSTUFF__NEXT_EPOCH_FILE"] = Path.GetFullPath(EpochFile);
        ProcessSignals.Detach(info);
        return CpuAffinity.Start(info, id.Index, genesis.Committee.Size)
            ?? throw new ProblemException($"replica {id} could not be started");
    }

    private bool IsKeyInUse(ReplicaId id)
    {
        if (!File.Exists(directory.KeyFile(id)))
            return false;
        try
        {
            KeyLock.Acquire(directory.KeyFile(id)).Dispose();
            return false;
        }
        catch (ConfigurationProblemException)
        {
            return true;
        }
    }
}
