using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client;

/// <summary>
/// Decides from the validators' reports whether enough of them could run the next epoch. A report can be a lie, so a validator that claims
/// to be unable counts like one that is down: only more than f of them prevent the epoch.
/// </summary>
internal sealed class EpochReadiness(ChainStatus status, EpochConfiguration next)
{
    private EpochConfiguration Current => status.Configuration;

    private IEnumerable<(ReplicaId Replica, NodeStatus? Report)> Reports =>
        Current.Committee.Validators.Select((member, i) => (member, status.Replicas.ElementAtOrDefault(i)));

    /// <summary>The validators that stay, and those that leave or join without the rules that they must vote for or run.</summary>
    private IEnumerable<(ReplicaId Replica, NodeStatus? Report)> Checked => Reports
        .Where(one => next.Committee.Contains(one.Replica) || LacksRules(one.Report))
        .Concat(status.Followers.Where(one => LacksRules(one.Status)).Select(one => (one.Replica.Replica, one.Status)));

    public IEnumerable<string> OldBinaries => Checked
        .GroupBy(one => Unsupported(one.Report), one => one.Replica, StringComparer.Ordinal)
        .Where(same => same.Key is not null)
        .Select(same => $"the binary of {new OwnerNames(next.Limits.Owners).Labels(same)} does not support {same.Key}");

    public IReadOnlyList<string> Warnings =>
    [
        .. OldBinaries.Select(old => $"{old}: it cannot run in the new epoch until it is upgraded, "
            + "and may then need an empty data directory, unless it was stopped before the epoch began"),
    ];

    /// <summary>Why the chain would stop in the next epoch, or could not decide on it; null if neither is so.</summary>
    public string? WhyItWouldStop
    {
        get
        {
            // A chain that is halted already loses nothing through the replicas that are down.
            var isRunning = Reports.Count(one => one.Report is null) <= Current.Committee.MaxFaulty;
            var missing = Checked.Where(one => (isRunning && one.Report is null) || Unsupported(one.Report) is not null)
                .Select(one => one.Replica)
                .Where(next.Committee.Contains)
                .ToList();
            var votes = Reports.Count(one => !(isRunning && one.Report is null) && !LacksRules(one.Report));
            var upgrades = string.Concat(OldBinaries.Select(old => $"{old}: upgrade it first; "));
            if (votes < Current.Committee.Quorum)
                return $"{upgrades}{votes} replicas would vote for the change, and {Current.Committee.Quorum} are needed";
            return missing.Count <= next.Committee.MaxFaulty
                ? null
                : $"{upgrades}the chain would stop without {string.Join(", ", missing)}: {next.Committee.Size - missing.Count} replicas "
                    + $"would run, and {next.Committee.Quorum} are needed; to start the epoch anyway, use hotstuff epoch submit --force";
        }
    }

    /// <summary>Why a new validator that runs may not have the state yet; null if all of them have it.</summary>
    /// <remarks>Only among the reports of a quorum is the chain's height bounded from both sides by honest ones.</remarks>
    public string? WhyNotCaughtUp =>
        status.Behind is { } behind && status.WhyUnconfirmed is null
            ? $"{behind.Replica.Replica} has executed height {behind.Status!.Executed.Number} of {status.Height.Number}: "
                + "submit again when it has caught up"
        : status.Followers.Any(follower => follower.Status is not null) && status.WhyUnconfirmed is { } doubt
            ? $"it is unknown whether the new replicas have caught up: {doubt}"
        : null;

    private bool LacksRules(NodeStatus? report) =>
        next.StateMachineVersion > Current.StateMachineVersion && report?.RulesVersion < next.StateMachineVersion;

    /// <summary>A feature that the next epoch introduces, and that a validator's binary lacks.</summary>
    private string? Unsupported(NodeStatus? report) => LacksRules(report) ? $"version {next.StateMachineVersion} of the rules"
        : next.Limits.TypedFormat > Current.Limits.TypedFormat && report?.LatestTypedFormat < next.Limits.TypedFormat
            ? $"typed format {next.Limits.TypedFormat}"
        : null;
}
