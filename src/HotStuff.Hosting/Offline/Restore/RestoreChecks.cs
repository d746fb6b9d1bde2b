using HotStuff.Client;
using HotStuff.Crypto;

namespace HotStuff.Offline;

/// <summary>Decides from the replicas' reports which kind of restore is safe. Each check returns null, or the reason in one line.</summary>
internal static class RestoreChecks
{
    /// <summary>A seeded replica learns from the others what it has signed, so they must still know that.</summary>
    public static string? WhyNotRunning(RestorableChain history, ChainStatus status) =>
        status.Epochs is { } epochs && history.WhyNotIn(epochs) is { } problem
            ? $"these copies cannot seed a replica: {problem}. Use a newer backup, or start the replica with an empty data directory"
        : CountIntact(history, status) is var intact && intact >= status.Configuration.Committee.Quorum
            ? null
            : $"{intact} replicas are running with these blocks, and {status.Configuration.Committee.Quorum} are needed to "
                + "tell this one what it has signed: start the others. If all replicas have lost their data, use --lost-chain";

    /// <summary>A node follows the epochs in its genesis file, because its owner vouches for them.</summary>
    public static string? WhyNotWith(Genesis genesis, RestorableChain history) => genesis.Handovers.Length > history.Last.Epoch.Number
        ? $"the restored history ends in epoch {history.Last.Epoch.Number}, but the genesis file lists epoch {genesis.Handovers.Length}: "
            + "to give up the later epochs, use the original genesis file, for the nodes too"
        : null;

    /// <summary>One faulty replica or old disk must not be able to prevent the restore, so only f+1 reports count.</summary>
    public static string? WhyNotLost(RestorableChain history, ChainStatus status) =>
        status.Replicas.Count(replica => replica?.Epoch == status.Configuration.Epoch) < status.Configuration.Committee.MinWitnesses ? null
        : status.Configuration.Epoch > history.Epochs.Latest.Epoch
            ? $"the chain has reached epoch {status.Configuration.Epoch.Number}, but the copies end in epoch "
                + $"{history.Epochs.Latest.Epoch.Number}: restore without --lost-chain, or add a newer copy"
        : status.Epochs is { } epochs && history.WhyNotIn(epochs) is { } problem ? problem
        : CountIntact(history, status) is var intact && intact >= status.Configuration.Committee.MinWitnesses
            ? $"{intact} replicas are running with these blocks, so the chain is not lost: start this replica with an empty data "
                + "directory, or restore without --lost-chain. To undo commands, stop all replicas first"
        : null;

    /// <summary>A salvage is for a quorum's restores, which have all ended at its block.</summary>
    public static string? WhyNotFor(IReadOnlyCollection<RestoreId> restores, RestorableChain history)
    {
        var (last, quorum) = (history.Last, history.Epochs.Latest.Committee.Quorum);
        return restores.Where(id => !id.EndsAt(history.Epochs, last.Id, last.Height, last.Time)).ToList() is [_, ..] others
            ? $"these copies lead to a block at height {last.Height.Number}, but the restore {string.Join(", ", others)} has ended at "
                + "another one: all members must restore from the same copies, to the same height"
            : restores.Count < quorum ? $"{restores.Count} restores are named, and {quorum} are needed: add the others with --restored"
            : null;
    }

    /// <summary>Warns of each running observer that has a later certified block than a plan.</summary>
    public static IEnumerable<string> NewerObservers(RestorePlan plan, ChainStatus status) => status.Observers
        .Where(observer => observer.Status is { } report && (report.Epoch > plan.Epochs.Latest.Epoch
            || (report.HighestCertified is { } highest && (highest.Statement.Epoch, highest.View).CompareTo(
                (plan.Descent.Top.Epoch, plan.Descent.Top.Certificate.View)) > 0 && plan.Epochs.History.IsSigned(highest))))
        .Select(observer => observer.Replica.Replica)
        .Select(observer => $"warning: the observer {observer} is running, and reports later blocks: add --from {observer.Index}");

    private static int CountIntact(RestorableChain history, ChainStatus status) => status.Replicas.Count(replica =>
        replica is { Floor: null, IsRemembering: false } && replica.Epoch >= history.Epochs.Latest.Epoch
        && replica.Committed >= history.Committed.Height);
}
