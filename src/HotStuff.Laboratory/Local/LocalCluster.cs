using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>
/// Replicas as child processes that outlive neither this object nor this process. They are addressed by <em>seat</em>, their id in the
/// genesis file. A replacement inherits the seat (<see cref="ReplaceAsync"/>).
/// </summary>
internal sealed class LocalCluster(ClusterSpec spec, string? path = null) : IReplicaCluster
{
    private static readonly TimeSpan StopBound = TimeSpan.FromSeconds(10);

    private readonly ReplicaProcess?[] _replicas = new ReplicaProcess?[spec.Replicas];
    private readonly ReplicaProcess?[] _signers = new ReplicaProcess?[spec.Replicas];
    private readonly int[] _starts = new int[spec.Replicas];
    private readonly ReplicaId[] _holders = [.. Enumerable.Range(0, spec.Replicas).Select(index => new ReplicaId(index))];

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

    /// <summary>An optional command prefix for each replica.</summary>
    public Func<ReplicaId, IReadOnlyList<string>>? Launcher { get; init; }

    /// <summary>Whether each replica runs in its own Unix session, like the replicas of <c>up</c>.</summary>
    public bool OwnSessions { get; init; }

    /// <summary>The folder for recorded steps; null disables recording.</summary>
    public StepFolder? Steps { get; init; }

    /// <summary>The latest epoch's file; null in the genesis epoch.</summary>
    public string? EpochFile { get; private set; }

    /// <summary>Whether the directory is kept when the cluster is disposed.</summary>
    public bool KeepFiles { get; set; }

    /// <summary>Starts all replicas and waits until each serves clients.</summary>
    public Task StartAsync(CancellationToken cancellationToken) => StartAsync([.. Genesis.Committee.Validators], cancellationToken);

    public async Task StartAsync(IReadOnlyList<ReplicaId> members, CancellationToken cancellationToken)
    {
        foreach (var id in members)
            Start(id);
        await ClusterStart.WaitAsync(Genesis, members, Problem, ClusterStart.BoundFor(members.Count), cancellationToken);
    }

    /// <summary>Starts a stopped replica with extra <c>node</c> arguments, without waiting.</summary>
    public void Start(ReplicaId id, params IEnumerable<string> further)
    {
        // Start the signer process without waiting for it. The node itself waits for its signer.
        if (spec.Signers)
            _signers[id.Index] ??= ReplicaProcess.Start(id, _replicas.Length, Directory.SignerArguments(id));
        string[] misbehaviour = ByzantineReplica == id ? ["--misbehave", Misbehaviour!] : [];
        string[] record = Steps is { } folder ? ["--record", folder.FileOf(HolderOf(id))] : [];
        var place = (id.Index + _starts[id.Index]++) % 2 == 0 ? "memory" : "disk";
        string[] state = spec.State == ClusterSpec.Alternating ? ["--state", place] : [];
        string[] session = OwnSessions ? ["--own-session"] : [];
        string[] typed = spec.Typed ? ["--typed"] : [];
        string[] options = [.. record, .. misbehaviour, .. state, .. session, .. typed, .. further];
        _replicas[id.Index] = ReplicaProcess.Start(
            HolderOf(id),
            _replicas.Length,
            [.. Directory.NodeArguments(HolderOf(id), spec.Signers), .. options],
            Launcher?.Invoke(id));
    }

    public ReplicaId HolderOf(ReplicaId seat) => _holders[seat.Index];

    public ReplicaAddress AddressOf(ReplicaId joining) => spec.Ports.Local(joining.Index);

    /// <summary>Starts a replica that has no seat yet.</summary>
    public ReplicaProcess Join(ReplicaId joining) => ReplicaProcess.Start(joining, _replicas.Length, Directory.NodeArguments(joining));

    /// <summary>Kills the seat's holder and gives the seat to the joined replica.</summary>
    public async Task ReplaceAsync(ReplicaId seat, ReplicaProcess joined)
    {
        await KillAsync(seat);
        _replicas[seat.Index] = joined;
        _holders[seat.Index] = joined.Id;
        EpochFile = Directory.EpochFile(joined.Id);
        // Give every replica the new epoch's file. A replica with an empty disk must find its peers, and the genesis file may list none of
        // them.
        foreach (var holder in _holders.Where(holder => holder != joined.Id))
            File.Copy(EpochFile, Directory.EpochFile(holder), overwrite: true);
    }

    public bool IsRunning(ReplicaId id) => _replicas[id.Index] is { HasExited: false };

    /// <summary>Null before a start and after a kill.</summary>
    public int? ProcessId(ReplicaId id) => _replicas[id.Index]?.ProcessId;

    public async Task KillAsync(ReplicaId id)
    {
        if (_replicas[id.Index] is not { } process)
            return;
        await process.DisposeAsync();
        _replicas[id.Index] = null;
    }

    /// <summary>Waits for a replica to exit by itself; null on timeout.</summary>
    public Task<ReplicaExit?> ExitAsync(ReplicaId id, TimeSpan bound, CancellationToken cancellationToken) =>
        _replicas[id.Index] is { } process ? process.ExitAsync(bound, cancellationToken) : Task.FromResult<ReplicaExit?>(null);

    public string? Problem(ReplicaId id) => _replicas[id.Index] is { HasExited: true } process
        ? $"replica {HolderOf(id)} stopped: {process.ExitReason}"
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
        await Task.WhenAll(_replicas.OfType<ReplicaProcess>().Select(process => process.StopAsync(StopBound)));
        await Task.WhenAll(_signers.OfType<ReplicaProcess>().Select(process => process.StopAsync(StopBound)));
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        foreach (var process in _replicas.Concat(_signers).OfType<ReplicaProcess>())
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
