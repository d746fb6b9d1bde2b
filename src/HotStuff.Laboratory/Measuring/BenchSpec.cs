using HotStuff.Consensus;

namespace HotStuff.Laboratory;

/// <summary>The parameters of a benchmark.</summary>
internal sealed record BenchSpec
{
    /// <summary>The cluster to start, unless <see cref="GenesisFile"/> is set.</summary>
    public required ClusterSpec Cluster { get; init; }

    /// <summary>Selects an already running cluster.</summary>
    public string? GenesisFile { get; init; }

    public required LoadSpec Load { get; init; }

    /// <summary>Whether to send mixed key-value commands and check linearizability.</summary>
    public bool Check { get; init; }

    /// <summary>0 runs the clients in this process.</summary>
    public int ClientProcesses { get; init; }

    public required TimeSpan Warmup { get; init; }

    public required TimeSpan Duration { get; init; }

    /// <summary>Relative to the start of measurement; null for no kill.</summary>
    public TimeSpan? KillLeaderAt { get; init; }

    /// <summary>How many replicas, the last ones, are never started.</summary>
    public int Crashed { get; init; }

    /// <summary>The last replica's Byzantine behaviour; null if honest.</summary>
    public string? Misbehaviour { get; init; }

    public ReplicaId? Traitor => Misbehaviour is null ? null : new ReplicaId(Cluster.Replicas - 1);

    public bool InProcess { get; init; }
}
