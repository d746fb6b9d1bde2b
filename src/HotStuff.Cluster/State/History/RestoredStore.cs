using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>The marks that <c>hotstuff restore</c> leaves in a replica's data.</summary>
internal static class RestoredStore
{
    /// <summary>The subdirectory that exists while a restore is in progress.</summary>
    public const string Staging = "restoring";

    /// <summary>The epoch in which the replicas of a restored chain do not know what they signed; null for other records.</summary>
    public static Epoch? LostEpochOf(SafetyRecord? record) => record?.Floor >= Salvage.FirstView ? record.Epoch : null;

    /// <summary>Throws if a restore into this data directory was interrupted. A replica would otherwise start from a part of it.</summary>
    public static void RequireFinished(string directory)
    {
        if (Directory.Exists(Path.Combine(directory, Staging)))
            throw new StoreException($"{directory} holds an unfinished restore: run hotstuff restore again");
    }
}
