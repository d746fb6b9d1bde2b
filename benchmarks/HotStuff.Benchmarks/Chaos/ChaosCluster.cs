using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Benchmarks;

/// <summary>
/// A local cluster whose replicas crash and are replaced. They are addressed by <em>seat</em>, their id in the genesis file. A replacement
/// inherits the seat (<see cref="ReplaceAsync"/>).
/// </summary>
internal sealed class ChaosCluster(ClusterSpec spec, string? path) : LocalCluster(spec, path)
{
    /// <summary>The value of <c>--state</c> with which each replica switches between memory and disk at every start.</summary>
    public const string Alternating = "alternating";

    private readonly bool _alternates = spec.State == Alternating;
    private readonly PortPlan _ports = spec.Ports;
    private readonly int[] _starts = new int[spec.Replicas];
    private readonly ReplicaId[] _holders = [.. Enumerable.Range(0, spec.Replicas).Select(index => new ReplicaId(index))];

    /// <summary>The latest epoch's file; null in the genesis epoch.</summary>
    public string? EpochFile { get; private set; }

    public override void Start(ReplicaId id, params IEnumerable<string> further) => Launch(id, program: null, further);

    /// <summary>Starts a replica that kills itself at a write. The tool cannot do that, so this program runs the node.</summary>
    public void StartToCrash(ReplicaId seat, CrashPoint point) => Launch(seat, ClusterCommands.OwnProgram, ["--die-at", $"{point}"]);

    public ReplicaId HolderOf(ReplicaId seat) => _holders[seat.Index];

    public ReplicaAddress AddressOf(ReplicaId joining) => _ports.Local(joining.Index);

    /// <summary>Starts a replica that has no seat yet.</summary>
    public ReplicaProcess Join(ReplicaId joining) => ReplicaProcess.Start(joining, Replicas.Length, Directory.NodeArguments(joining));

    /// <summary>Kills the seat's holder and gives the seat to the joined replica.</summary>
    public async Task ReplaceAsync(ReplicaId seat, ReplicaProcess joined)
    {
        await KillAsync(seat);
        Replicas[seat.Index] = joined;
        _holders[seat.Index] = joined.Id;
        EpochFile = Directory.EpochFile(joined.Id);
        // Give every replica the new epoch's file. A replica with an empty disk must find its peers, and the genesis file may list none of
        // them.
        foreach (var holder in _holders.Where(holder => holder != joined.Id))
            File.Copy(EpochFile, Directory.EpochFile(holder), overwrite: true);
    }

    /// <summary>Waits for a replica to exit by itself; null on timeout.</summary>
    public async Task<ReplicaExit?> ExitAsync(ReplicaId seat, TimeSpan bound, CancellationToken cancellationToken)
    {
        if (Replicas[seat.Index] is not { } process)
            return null;
        try
        {
            return new ReplicaExit(await process.ExitAsync(cancellationToken).WaitAsync(bound, cancellationToken), process.ExitReason);
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    private void Launch(ReplicaId seat, string? program, IEnumerable<string> options)
    {
        string[] misbehaviour = ByzantineReplica == seat ? ["--misbehave", Misbehaviour!] : [];
        string[] state = _alternates ? ["--state", (seat.Index + _starts[seat.Index]++) % 2 == 0 ? "memory" : "disk"] : [];
        Replicas[seat.Index] = ReplicaProcess.Start(
            HolderOf(seat), Replicas.Length, [.. Directory.NodeArguments(HolderOf(seat)), .. misbehaviour, .. state, .. options], program);
    }
}

/// <summary>A process's exit code (128 + n after signal n) and one-line reason.</summary>
internal sealed record ReplicaExit(int Code, string Reason)
{
    /// <summary>The exit code after SIGKILL.</summary>
    public const int Killed = 137;
}
