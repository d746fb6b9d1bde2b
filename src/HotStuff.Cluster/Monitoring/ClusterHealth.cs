using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Whether the cluster can commit commands.</summary>
internal enum HealthVerdict
{
    /// <summary>All validators work.</summary>
    Healthy,

    /// <summary>A quorum works, but not all validators.</summary>
    Degraded,

    NoQuorum,

    /// <summary>A quorum seems to work, but commands wait and nothing is committed. Or a request hangs.</summary>
    Stalled,
}

/// <summary>What one replica knows about a validator.</summary>
internal enum ValidatorState
{
    Working,
    Disconnected,

    /// <summary>It is connected, but sends no protocol messages of this epoch.</summary>
    Silent,

    /// <summary>It has signed conflicting messages in this epoch.</summary>
    Equivocated,

    /// <summary>It is this replica, and cannot take part.</summary>
    NotReady,
}

/// <summary>The cluster's health as one replica sees it. It uses only that replica's own observations, which no peer can forge.</summary>
/// <param name="Verdict">The summary.</param>
/// <param name="Tolerates">How many more validators may fail before there is no quorum.</param>
/// <param name="Validators">The state of each validator of the epoch.</param>
/// <param name="OwnProblem">Why this replica cannot take part, whatever the others do; null if it can.</param>
internal sealed record ClusterHealth(
    HealthVerdict Verdict, int Tolerates, IReadOnlyList<(ReplicaId Replica, ValidatorState State)> Validators, string? OwnProblem)
{
    public static ClusterHealth Of(IOperatedNode node, NodeReport report)
    {
        var epoch = node.Configuration;
        var withWorkingPeers = report with { Status = report.Status with { PeersProven = epoch.Committee.Size }, Stalled = null };
        var own = Readiness.Of(node, withWorkingPeers);
        var culprits = node.Evidence.Where(evidence => evidence.Epoch == epoch.Epoch).Select(evidence => evidence.Culprit).ToHashSet();
        var validators = epoch.Validators.Select(validator => (validator.Replica, State: StateOf(validator.Replica))).ToList();
        var working = validators.Count(validator => validator.State == ValidatorState.Working);
        var verdict = report.Status.Hung is not null ? HealthVerdict.Stalled
            : working < epoch.Committee.Quorum ? HealthVerdict.NoQuorum
            : report.Stalled is not null ? HealthVerdict.Stalled
            : working < validators.Count ? HealthVerdict.Degraded
            : HealthVerdict.Healthy;
        var tolerates = verdict is HealthVerdict.Healthy or HealthVerdict.Degraded ? working - epoch.Committee.Quorum : 0;
        return new ClusterHealth(verdict, tolerates, validators, own.Reason);

        ValidatorState StateOf(ReplicaId replica) =>
            culprits.Contains(replica) ? ValidatorState.Equivocated
            : replica != node.Self ? report.Peers.GetValueOrDefault(replica, ValidatorState.Disconnected)
            : own.IsReady ? ValidatorState.Working
            : ValidatorState.NotReady;
    }
}
