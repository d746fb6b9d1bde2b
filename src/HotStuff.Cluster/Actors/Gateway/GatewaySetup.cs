using HotStuff.Client;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>The dependencies of the <see cref="GatewayActor"/>. A <see cref="CurrentEpoch"/> replaces epoch, signer and limits.</summary>
internal sealed record GatewaySetup
{
    public required ChainId Chain { get; init; }

    public required Epoch Epoch { get; init; }

    /// <summary>Signs replies.</summary>
    public required IReplicaSigner Signer { get; init; }

    public required ProtocolLimits Limits { get; init; }

    public required Accounts Accounts { get; init; }

    /// <summary>Limit of unanswered commands.</summary>
    public required int MaxPendingCommands { get; init; }

    /// <summary>Limit of the total size of unanswered commands, in bytes.</summary>
    public required long MaxPendingBytes { get; init; }

    /// <summary>The executed height, at which pending batches expire.</summary>
    public required ExecutedHeight Height { get; init; }

    /// <summary>Adds process information to a status.</summary>
    public required Func<StatusInquiry, NodeStatus> DescribeNode { get; init; }

    public required bool RecordsMetrics { get; init; }

    public required CommandTraces? Traces { get; init; }

    public required TimeProvider Time { get; init; }
}
