using HotStuff.Consensus;

namespace HotStuff.Client;

/// <summary>How far an <see cref="EpochSubmission"/> got.</summary>
internal enum EpochStage
{
    /// <summary>The change was not accepted. A later attempt may succeed.</summary>
    Rejected,

    /// <summary>A different change took the epoch's number.</summary>
    Superseded,

    /// <summary>The new validators may follow the chain, but the epoch cannot begin yet.</summary>
    Invited,

    /// <summary>Replicas accepted the change, but no quorum is known to run in the epoch.</summary>
    Submitted,

    /// <summary>Replicas accepted the change, and gave it up because no quorum voted for it.</summary>
    Dropped,

    /// <summary>A quorum runs in the epoch.</summary>
    Begun,

    /// <summary>The epoch had begun before this attempt.</summary>
    AlreadyBegun,
}

/// <summary>The result of one step of an <see cref="EpochSubmission"/>.</summary>
/// <param name="Stage">How far the change got.</param>
/// <param name="Status">The replicas' reports on which the step was based.</param>
/// <param name="Reason">Why the change got no further, in one line; null if nothing is wrong.</param>
internal sealed record EpochOutcome(EpochStage Stage, ChainStatus Status, string? Reason = null)
{
    /// <summary>Problems of too few replicas to prevent the change.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The validators that did not answer the proposal.</summary>
    public IReadOnlyList<ReplicaId> Unreachable { get; init; } = [];

    /// <summary>Tells the operator which invited validators to start; null if all of them run.</summary>
    public string? Advice => Stage == EpochStage.Invited && Status.Followers.Where(one => one.Status is null).ToList() is [_, ..] down
        ? $"{string.Join(", ", down.Select(one => one.Replica.Replica))} may follow the chain now: "
            + $"start {(down.Count == 1 ? "it" : "them")} with this file"
        : null;
}
