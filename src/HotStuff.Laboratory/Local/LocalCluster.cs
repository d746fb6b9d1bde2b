using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>Replicas as child processes that outlive neither this object nor this process.</summary>
internal class LocalCluster(ClusterSpec spec, string? path = null) : IReplicaCluster
{
    private static readonly TimeSpan StopBound = TimeSpan.FromSeconds(10);

    private readonly ReplicaProcess?[] _signers = new ReplicaProcess?[spec.Replicas];

    public ClusterDirectory Directory { get; } = spec.CreateDirectory(path);

    public Genesis Genesis => field ??= Directory.LoadGenesis();

    public IEnumerable<ChangedSetting> ChangedSettings =>
    [
        .. ChangedSetting.OfLocalNodes(Directory.ConfigFile, Environment.GetEnvironmentVariables()),
        .. spec.Signers ? (ChangedSetting[])[new("hotstuff.signer.address", "a Unix socket", "none")] : [],
        .. CpuAffinity.ChangesFor(spec.Replicas),
    ];

    /// <summary>The last replica's Byzantine behaviour; null if honest.</summary>
    public string? Misbehaviour { get; init; }

    public ReplicaId? ByzantineReplica => Misbehaviour is null ? null : new ReplicaId(spec.Replicas - 1);

    public string ProcessIds => string.Join(", ", Genesis.Committee.Validators.Select(id => $"{id} pid {ProcessId(id)}"));

    /// <summary>Whether each replica runs in its own Unix session, like the replicas of <c>up</c>.</summary>
    public bool OwnSessions { get; init; }

    /// <summary>The folder for recorded steps; null disables recording.</summary>
    public StepFolder? Steps { get; init; }

    /// <summary>Whether the directory is kept when the cluster is disposed.</summary>
    public bool KeepFiles { get; set; }

    /// <summary>The processes by the replicas' ids in the genesis file.</summary>
    protected ReplicaProcess?[] Replicas { get; } = new ReplicaProcess?[spec.Replicas];

    /// <summary>Starts all replicas and waits until each serves clients.</summary>
    public Task StartAsync(CancellationToken cancellationToken) => StartAsync([.. Genesis.Committee.Validators], cancellationToken);

    public async Task StartAsync(IReadOnlyList<ReplicaId> members, CancellationToken cancellationToken)
    {
        foreach (var id in members)
            Start(id);
        await ClusterStart.WaitAsync(Genesis, members, Problem, ClusterStart.BoundFor(members.Count), cancellationToken);
    }

    /// <summary>Starts a stopped replica with extra <c>node</c> arguments, without waiting.</summary>
    public virtual void Start(ReplicaId id, params IEnumerable<string> further)
    {
        // Start the signer process without waiting for it. The node itself waits for its signer.
        if (spec.Signers)
            _signers[id.Index] ??= ReplicaProcess.Start(id, Replicas.Length, Directory.SignerArguments(id));
        string[] record = Steps is { } folder ? ["--record", folder.FileOf(id)] : [];
        string[] misbehaviour = ByzantineReplica == id ? ["--misbehave", Misbehaviour!] : [];
        string[] typed = spec.Typed ? ["--typed"] : [];
        string[] arguments = [.. Directory.NodeArguments(id, spec.Signers), .. record, .. misbehaviour, .. typed, .. further];
        Replicas[id.Index] = ReplicaProcess.Start(id, Replicas.Length, arguments, detached: OwnSessions);
    }

    public bool IsRunning(ReplicaId id) => Replicas[id.Index] is { HasExited: false };

    /// <summary>Null before a start and after a kill.</summary>
    public int? ProcessId(ReplicaId id) => Replicas[id.Index]?.ProcessId;

    public async Task KillAsync(ReplicaId id)
    {
        if (Replicas[id.Index] is not { } process)
            return;
        await process.DisposeAsync();
        Replicas[id.Index] = null;
    }

    public string? Problem(ReplicaId id) => Replicas[id.Index] is { HasExited: true } process
        ? $"replica {process.Id} stopped: {process.ExitReason}"
        : null;

    /// <exception cref="ProblemException">One of the replicas stopped by itself.</exception>
    public void RequireRunning(IEnumerable<ReplicaId> replicas)
    {
        if (replicas.Select(Problem).FirstOrDefault(line => line is not null) is { } problem)
            throw new ProblemException(problem);
    }

    /// <summary>Sends SIGTERM, then SIGKILL after a timeout.</summary>
    public async Task StopAsync()
    {
        // Signers stop last, because nodes sign during shutdown.
        await Task.WhenAll(Replicas.OfType<ReplicaProcess>().Select(process => process.StopAsync(StopBound)));
        await Task.WhenAll(_signers.OfType<ReplicaProcess>().Select(process => process.StopAsync(StopBound)));
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        foreach (var process in Replicas.Concat(_signers).OfType<ReplicaProcess>())
            await process.DisposeAsync();

        if (!KeepFiles)
            System.IO.Directory.Delete(Directory.Root, recursive: true);
    }
}

/// <summary>Replicas on this machine that do not outlive this process.</summary>
internal interface IReplicaCluster : IAsyncDisposable
{
    ClusterDirectory Directory { get; }

    Genesis Genesis { get; }

    /// <summary>How the replicas differ from default nodes on machines of their own.</summary>
    IEnumerable<ChangedSetting> ChangedSettings { get; }

    /// <summary>Starts some of the replicas, at least a quorum, and waits until each of them serves clients.</summary>
    Task StartAsync(IReadOnlyList<ReplicaId> members, CancellationToken cancellationToken);

    bool IsRunning(ReplicaId id);

    /// <summary>The exit reason of a replica that stopped by itself, otherwise null.</summary>
    string? Problem(ReplicaId id);
}
