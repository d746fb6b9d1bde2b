using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>
/// Accepts epoch changes that pass <see cref="NextEpoch.Problem"/> and need at most state machine version <paramref name="latestVersion"/>.
/// Outdated replicas thus withhold their votes, and no epoch begins that a quorum cannot serve.
/// </summary>
internal sealed class ApprovedChanges(EpochConfiguration current, int latestVersion) : IEpochChanges
{
    /// <inheritdoc/>
    public bool IsApproved(CommandSegment change) =>
        NextEpoch.TryRead(change) is { } next && next.Problem(current) is null && next.Configuration.StateMachineVersion <= latestVersion;
}
