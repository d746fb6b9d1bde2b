using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>All that a node's health depends on, at one moment.</summary>
/// <param name="Self">The replica.</param>
/// <param name="Epoch">Its current epoch.</param>
/// <param name="Names">The owners' names in that epoch.</param>
/// <param name="Report">The answer of its actors; null if there was none in time.</param>
internal sealed record NodeFacts(ReplicaId Self, EpochConfiguration Epoch, OwnerNames Names, NodeReport? Report)
{
    public bool IsRunning { get; init; } = true;

    public bool IsPaused { get; init; }

    public bool IsRemoved { get; init; }

    /// <inheritdoc cref="IOperatedNode.WouldMoveToDisk"/>
    public bool WouldMoveToDisk { get; init; }

    public string? LastVoteProblem { get; init; }

    /// <inheritdoc cref="IOperatedNode.SignerProblem"/>
    public string? SignerProblem { get; init; }

    /// <summary>The last findings about the <see cref="OwnClients"/>.</summary>
    public IReadOnlyList<Finding> Clients { get; init; } = [];

    /// <inheritdoc cref="NodeCounters.Values"/>
    public ValueReport? Values { get; init; }

    /// <inheritdoc cref="StateMachine.IRequestLabels.FailedTimer"/>
    public StateMachine.FailedTimer? FailedTimer { get; init; }

    public static NodeFacts Of(IOperatedNode node, NodeReport? report) => new(node.Self, node.Configuration, node.Owners, report)
    {
        IsRunning = !node.ConsensusSystem.WhenTerminated.IsCompleted,
        IsPaused = node.IsPaused,
        IsRemoved = node is IEpochNode { IsRemoved: true },
        WouldMoveToDisk = node.WouldMoveToDisk,
        LastVoteProblem = node.LastVoteProblem,
        SignerProblem = node.SignerProblem,
        Clients = node.OwnClients.Findings,
        Values = node.Counters.Values,
        FailedTimer = node.Counters.Requests?.Labels.FailedTimer,
    };
}
