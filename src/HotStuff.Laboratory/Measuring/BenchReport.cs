using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>The output of <c>bench --json</c>. Keys are the property names in snake case; existing keys must not change.</summary>
internal record BenchReport
{
    public required string Protocol { get; init; }

    public required string Signatures { get; init; }

    public required int Replicas { get; init; }

    /// <summary>Maximum commands per block.</summary>
    public required int Batch { get; init; }

    /// <summary>Bytes per command; 0 for empty commands and for the key-value and typed workloads.</summary>
    public int Payload { get; init; }

    /// <summary>Whether the replicas ran the typed counter.</summary>
    public bool Typed { get; init; }

    public string Durability { get; init; } = "unknown";

    /// <summary>Offered commands per second; null in closed loop.</summary>
    public double? OfferedRps { get; init; }

    /// <summary>Commands in flight in closed loop.</summary>
    public int? Outstanding { get; init; }

    /// <summary>The measured time, without warm-up.</summary>
    public double DurationS { get; init; }

    /// <summary>Commands submitted in the whole run, warm-up included; the same holds for the counts below.</summary>
    public required long Submitted { get; init; }

    /// <summary>Commands with f+1 matching replies.</summary>
    public required long Committed { get; init; }

    /// <summary>Commands that the replicas rejected.</summary>
    public long Rejected { get; init; }

    /// <summary>Commands that were acknowledged but not executed.</summary>
    public required long Lost { get; init; }

    /// <summary>Executions beyond one for each command.</summary>
    public required long Duplicated { get; init; }

    /// <summary>Commands acknowledged per second of the measured time.</summary>
    public double ThroughputRps { get; init; }

    public LatencySummary LatencyMs { get; init; } = LatencySummary.None;

    /// <summary>Views that passed in the whole run. If the epoch changed, only those that committed a block.</summary>
    public required long Views { get; init; }

    /// <summary>The highest view timeout count of any replica.</summary>
    public required long Timeouts { get; init; }

    /// <summary>Blocks committed in the whole run.</summary>
    public required long Blocks { get; init; }

    /// <summary>Commands per block.</summary>
    public required double MeanBatch { get; init; }

    /// <summary>Whether all reachable replicas have the same state.</summary>
    public bool Consistent { get; init; }

    /// <summary>Null unless the history was checked.</summary>
    public bool? Linearizable => Verdict?.IsLinearizable;

    /// <summary>The leader election.</summary>
    public string? Leaders { get; init; }

    /// <summary>The base view timeout; null for the node's default.</summary>
    public int? TimeoutMs { get; init; }

    /// <summary>Artificial delay between replicas.</summary>
    public int? DelayMs { get; init; }

    /// <summary>The bandwidth limit of each replica, in bytes/s; null without a limit.</summary>
    public int? Bandwidth { get; init; }

    /// <summary>
    /// The throughput in command bytes/s, including length prefixes, as a fraction of <see cref="Bandwidth"/>. At most n/(n-1).
    /// </summary>
    public double? LinkUse =>
        Bandwidth is { } cap ? Math.Round(ThroughputRps * (Payload + Consensus.Varint.SizeOf(Payload)) / cap, 3) : null;

    /// <summary>Whether TLS was enforced; null for an external cluster.</summary>
    public bool? Tls { get; init; }

    /// <summary>Replicas that were never started.</summary>
    public int Crashed { get; init; }

    /// <summary>Time of the leader's kill, if any, from the start of measurement.</summary>
    public double? KilledAtS { get; init; }

    /// <summary>Whether replicas and clients shared one process.</summary>
    public bool InProcess { get; init; }

    /// <summary>The kind of the Byzantine client; null without one. Its commands are excluded from all client counts.</summary>
    public string? HostileClient { get; init; }

    /// <summary>Batches that the Byzantine client sent in the whole run.</summary>
    public long? HostileBatches { get; init; }

    /// <summary>Responses with a batch's results that the Byzantine client received in the whole run.</summary>
    public long? HostileResponses { get; init; }

    /// <summary>Acknowledged commands of the occasional client, which all other client counts exclude; null without one.</summary>
    public long? OccasionalCommands { get; init; }

    /// <summary>The throughput of the last owner's load, which all other client counts exclude; null without owners.</summary>
    public double? LastOwnerRps { get; init; }

    /// <summary>Client sessions.</summary>
    public int? Clients { get; init; }

    /// <summary>0 if the clients ran inside the bench process.</summary>
    public int? ClientProcesses { get; init; }

    /// <summary>"steady" or "poisson"; null in closed loop.</summary>
    public string? Arrivals { get; init; }

    /// <summary>The per-client limit of commands in flight; null in closed loop.</summary>
    public int? MaxOutstanding { get; init; }

    /// <summary><see cref="ThroughputRps"/> under its open-loop name.</summary>
    public double? GoodputRps { get; init; }

    /// <summary>Open-loop commands never sent because of the per-client limit.</summary>
    public long? ClientLimitRejected { get; init; }

    /// <summary>Commands with an unknown outcome.</summary>
    public long? Unanswered { get; init; }

    /// <summary>Client batches rejected temporarily and retried later.</summary>
    public long? SegmentsRefused { get; init; }

    /// <summary>Client batches resent.</summary>
    public long? SegmentsResent { get; init; }

    /// <summary>The clients' lag behind their schedule, included in the latency; null in closed loop.</summary>
    public LatencySummary? SendDelayMs { get; init; }

    /// <summary>What differs from the defaults, except in the nodes of an external cluster; null if that was not recorded.</summary>
    public IReadOnlyList<ChangedSetting>? ChangedSettings { get; init; }

    public IReadOnlyList<NodeReport> Nodes { get; init; } = [];

    /// <summary>Resource usage of the client processes during measurement.</summary>
    public IReadOnlyList<ProcessUse> ClientUse { get; init; } = [];

    /// <summary>Per-second results.</summary>
    public IReadOnlyList<TimelineRow> Timeline { get; init; } = [];

    [JsonIgnore]
    public LinearizabilityVerdict? Verdict { get; init; }

    /// <summary>Further failures, one line each.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> Problems { get; init; } = [];

    /// <summary>Compares the clients' counts with the replicas' counters before and after a run.</summary>
    /// <remarks>Replicas count only a total, so duplicates are reported as 0 if other clients or a Byzantine replica may send.</remarks>
    public static BenchReport Of(Genesis genesis, RunStatuses statuses, long submitted, long committed, bool hasOthers)
    {
        var (executed, blocks) = (statuses.Executed ?? committed, statuses.Growth(status => status.Executed.Number));
        return new BenchReport
        {
            Protocol = genesis.Protocol,
            Signatures = genesis.Signatures,
            Replicas = genesis.Validators.Length,
            Batch = genesis.Limits.MaxBlockCommands,
            Submitted = submitted,
            Committed = committed,
            Lost = Math.Max(0, committed - executed),
            Duplicated = hasOthers ? 0 : Math.Max(0, executed - submitted),
            Views = statuses.Views,
            Timeouts = statuses.Timeouts,
            Blocks = blocks,
            MeanBatch = blocks == 0 ? 0 : Math.Round((double)committed / blocks, 1),
        };
    }

    /// <summary>The failed checks in one line, or null.</summary>
    public string? Failure()
    {
        var failures = new List<string>(Problems);
        var unanswered = Submitted - Committed - Rejected;
        if (!Consistent)
            failures.Add("the replicas' states differ, or none could be compared");
        if (Linearizable == false)
            failures.Add("the responses to clients could not have come from a single server: the history is not linearizable");
        if (Lost > 0)
            failures.Add($"{Lost} acknowledged commands are lost");
        if (Duplicated > 0)
            failures.Add($"{Duplicated} commands ran twice");
        // An open loop may overload the cluster, so rejections are legitimate.
        if (Rejected > 0 && OfferedRps is null)
            failures.Add($"{Rejected} commands were rejected");
        if (unanswered > 0)
            failures.Add($"{unanswered} commands were never answered");
        return failures.Count == 0 ? null : $"check failed: {string.Join("; ", failures)}";
    }
}

/// <summary>The output of <c>demo --json</c>: a <see cref="BenchReport"/> with recovery times.</summary>
internal sealed record DemoReport : BenchReport
{
    [SetsRequiredMembers]
    public DemoReport(BenchReport common)
        : base(common)
    {
    }

    /// <summary>Latency of a command submitted right after the kill; null without a kill.</summary>
    [JsonPropertyOrder(1)]
    public double? RecoveryMs { get; init; }

    /// <summary>Time from the restart until the replica caught up; null without a kill.</summary>
    [JsonPropertyOrder(1)]
    public double? CatchUpMs { get; init; }
}

/// <summary>One replica in a report.</summary>
/// <param name="Id">Its index.</param>
/// <param name="CpuS">CPU seconds that its processes used; null when unknown.</param>
/// <param name="RssMb">Memory of its process at the end, in MiB; null when unknown.</param>
/// <param name="Height">Its executed height; null when it does not respond.</param>
/// <param name="StateDigest">The digest of its state, hexadecimal; null when it does not respond.</param>
internal sealed record NodeReport(int Id, double? CpuS, double? RssMb, long? Height, string? StateDigest)
{
    /// <summary>Peak resident memory in MiB.</summary>
    public double? RssPeakMb { get; init; }

    /// <summary>
    /// User CPU seconds during measurement. The following metrics are null when unknown. CPU and allocation metrics are also null for
    /// in-process replicas.
    /// </summary>
    public double? CpuUserS { get; init; }

    /// <summary>Kernel CPU seconds during measurement.</summary>
    public double? CpuSystemS { get; init; }

    /// <summary>Total GC pause during measurement.</summary>
    public double? GcPauseMs { get; init; }

    /// <summary>Garbage collections in the measured time.</summary>
    public long? GcCount { get; init; }

    /// <summary>Managed allocations per executed command.</summary>
    public double? AllocatedBytesPerCommand { get; init; }

    public WireBytes? WireBytesPerCommand { get; init; }

    /// <summary>Fsyncs per second of the measured time.</summary>
    public double? FlushesPerS { get; init; }

    /// <summary>Views per second of the measured time. If the epoch changed, only those that committed a block.</summary>
    public double? ViewsPerS { get; init; }
}

/// <summary>A replica's network bytes per executed command; null if it executed none.</summary>
internal sealed record WireBytes(double? PeersSent, double? PeersReceived, double? ClientsSent, double? ClientsReceived);
