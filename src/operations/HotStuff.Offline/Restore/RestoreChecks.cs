using HotStuff.Client;

namespace HotStuff.Offline;

/// <summary>Decides from the replicas' reports which kind of restore is safe. Each check returns null, or the reason in one line.</summary>
internal static class RestoreChecks
{
    /// <summary>A seeded replica learns from the others what it has signed, so they must still know that.</summary>
    public static string? WhyNotRunning(Backup backup, ChainStatus status) =>
        status.Epochs is { } epochs && backup.WhyNotIn(epochs) is { } problem
            ? $"the backup cannot seed a replica: {problem}. Use a newer backup, or start the replica with an empty data directory"
        : CountIntact(backup, status) is var intact && intact >= status.Configuration.Committee.Quorum
            ? null
            : $"{intact} replicas are running with the backup's blocks, and {status.Configuration.Committee.Quorum} are needed to "
                + "tell this one what it has signed: start the others. If all replicas have lost their data, use --lost-chain";

    /// <summary>One faulty replica must not be able to prevent the restore, so only a proof or f+1 reports count.</summary>
    public static string? WhyNotLost(Backup backup, ChainStatus status) =>
        status.Configuration.Epoch > backup.Epochs.Latest.Epoch
            ? $"the chain has reached epoch {status.Configuration.Epoch.Number}, but the backup is of epoch "
                + $"{backup.Epochs.Latest.Epoch.Number}: restore without --lost-chain, or use a newer backup"
        : status.Epochs is { } epochs && backup.WhyNotIn(epochs) is { } problem ? problem
        : CountIntact(backup, status) is var intact && intact >= status.Configuration.Committee.OneHonest
            ? $"{intact} replicas are running with the backup's blocks, so the chain is not lost: start this replica with an empty data "
                + "directory, or restore without --lost-chain"
        : null;

    private static int CountIntact(Backup backup, ChainStatus status) => status.Replicas.Count(replica =>
        replica is { Floor: null, IsRemembering: false } && replica.Epoch >= backup.Epochs.Latest.Epoch
        && replica.Committed >= backup.Committed.Height);
}
