using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Client;

/// <summary>A replica's self-reported, unverified status.</summary>
public sealed record NodeStatus
{
    /// <summary>The reporting replica.</summary>
    public required ReplicaId Replica { get; init; }

    /// <summary>The current epoch.</summary>
    public Epoch Epoch { get; init; }

    /// <summary>False for a future validator, which only follows the chain, and for a former one.</summary>
    public bool IsValidator { get; init; } = true;

    /// <summary>The current view.</summary>
    public required View View { get; init; }

    /// <summary>The current leader.</summary>
    public required ReplicaId Leader { get; init; }

    /// <summary>The last committed height.</summary>
    public required Height Committed { get; init; }

    /// <summary>The last executed height.</summary>
    public required Height Executed { get; init; }

    /// <summary>The locked block's view.</summary>
    public View LockedView { get; init; }

    /// <summary>The highest quorum certificate's view.</summary>
    public View HighQcView { get; init; }

    /// <summary>
    /// The view up to which the replica lost its votes. It abstains until a higher certificate exists; then this is null.
    /// </summary>
    public View? Floor { get; init; }

    /// <summary>
    /// Whether the replica abstains after a start, while recovering its votes from peers. If it lost any votes, n-f peers must answer.
    /// </summary>
    public bool IsRemembering { get; init; }

    /// <summary>Whether the replica is about to stop. It keeps responding until then.</summary>
    public bool IsStopping { get; init; }

    /// <summary>The replica's findings that are <see cref="Finding.IsInStatus"/>. Only clients get these.</summary>
    internal ImmutableArray<Finding> Findings { get; init; } = [];

    /// <summary>The validators against which the replica has evidence of this epoch.</summary>
    internal ImmutableArray<ReplicaId> Equivocators { get; init; } = [];

    /// <summary>The request from which the state machine does not return, if any.</summary>
    internal StateMachine.NamedRequest? Hung { get; init; }

    /// <summary>The unverified certificate of the replica's highest certified block.</summary>
    internal QuorumCertificate? HighestCertified { get; init; }

    /// <summary>The other validators of the replica's epoch that are connected and authenticated.</summary>
    public int PeersProven { get; init; }

    /// <summary>Commands awaiting execution. An approved epoch change counts as one until its epoch begins.</summary>
    public long PendingCommands { get; init; }

    /// <summary>Views that a quorum timed out since start.</summary>
    public long Timeouts { get; init; }

    /// <summary>Blocks committed since start.</summary>
    public long Blocks { get; init; }

    /// <summary>Commands executed since start.</summary>
    public long CommandsExecuted { get; init; }

    /// <summary>Duplicate commands skipped since start.</summary>
    public long Duplicates { get; init; }

    /// <summary>The state digest at <see cref="Executed"/>; null unless requested.</summary>
    public Digest? StateDigest { get; init; }

    /// <summary>The block at which the replica's results or state differ from those of more than f replicas; null if none does.</summary>
    public Height? DivergedAt { get; init; }

    /// <summary>The validators that the replica finds slow as leaders. It may name itself.</summary>
    internal ImmutableArray<ReplicaId> SlowValidators { get; init; } = [];

    /// <summary>The replicas whose hosts hold their members' private values, as far as this replica's host knows.</summary>
    internal ImmutableArray<ReplicaId> ValueHolders { get; init; } = [];

    /// <summary>The fingerprint of the host of private values in the replica's process, as 64 lowercase hex digits; or null.</summary>
    internal string? ValueHost { get; init; }

    /// <summary>What the replica's clock showed when it answered.</summary>
    internal DateTimeOffset? Clock { get; init; }

    /// <summary>The program version.</summary>
    public string Version { get; init; } = "";

    /// <summary>The latest version of the state machine's rules that the program has; null if the replica does not report it.</summary>
    public int? RulesVersion { get; init; }

    /// <summary>The latest typed format that the program supports.</summary>
    internal int LatestTypedFormat { get; init; } = ProtocolLimits.LatestTypedFormat;

    /// <summary>The JSON of an epoch that was submitted and has not begun; null if there is none, or it was not requested.</summary>
    internal string? PendingEpoch { get; init; }

    /// <summary>The digest of a draft that got no quorum, until the replica takes another change.</summary>
    internal Digest? DroppedDraft { get; init; }

    /// <summary>Process uptime.</summary>
    public TimeSpan Uptime { get; init; }

    /// <summary>Process CPU time, in seconds.</summary>
    public double CpuSeconds { get; init; }

    /// <summary>Resident memory, in bytes.</summary>
    public long RssBytes { get; init; }

    /// <summary>Height of the newest certified snapshot, or 0.</summary>
    public Height Checkpoint { get; init; }

    /// <summary>Height of the oldest retained committed block.</summary>
    public Height Oldest { get; init; }

    /// <summary>Blocks fetched since start.</summary>
    public long BlocksFetched { get; init; }

    /// <summary>Snapshots fetched since start.</summary>
    public long SnapshotsFetched { get; init; }

    /// <summary>Stored pieces of evidence against replicas.</summary>
    public int EvidenceCount { get; init; }

    /// <summary>Up to <see cref="MaxEvidence"/> pieces, encoded by <see cref="EvidenceCodec"/>; empty unless requested.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Evidence { get; init; } = [];

    internal const int MaxValueHolders = 2048;

    /// <summary>Maximum pieces of evidence per answer.</summary>
    public const int MaxEvidence = 200;

    /// <summary>Visible members of the management cluster; 0 if not joined.</summary>
    public int OpsMembers { get; init; }

    /// <summary>Resource usage.</summary>
    internal NodeResources Resources { get; init; } = new();

    internal bool Has(ReplicaCondition code) => Findings.Any(finding => finding.Code == code);
}

/// <summary>A node's resource usage since process start. CPU, memory and GC metrics cover the whole process.</summary>
internal sealed record NodeResources
{
    /// <summary>The user-mode part of <see cref="NodeStatus.CpuSeconds"/>, in seconds.</summary>
    public double CpuUserSeconds { get; init; }

    /// <summary>Peak resident memory, in bytes.</summary>
    public long RssPeakBytes { get; init; }

    /// <summary>Total garbage collection pause.</summary>
    public TimeSpan GcPause { get; init; }

    /// <summary>Garbage collections, of all generations.</summary>
    public long GcCount { get; init; }

    /// <summary>Bytes allocated on the managed heap.</summary>
    public long AllocatedBytes { get; init; }

    /// <summary>Bytes sent to replicas, including frame headers.</summary>
    public long PeerBytesSent { get; init; }

    /// <summary>Bytes received on the replica port.</summary>
    public long PeerBytesReceived { get; init; }

    /// <summary>Bytes sent to clients.</summary>
    public long ClientBytesSent { get; init; }

    /// <summary>Bytes received on the client port.</summary>
    public long ClientBytesReceived { get; init; }

    /// <summary>
    /// Number of fsyncs of safety records and their blocks. Each covers all pending writes. 0 unless durability is fsync.
    /// </summary>
    public long Flushes { get; init; }
}
