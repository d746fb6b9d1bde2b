using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>Holds a replica's store against the known history at start-up.</summary>
internal static class StoredHistory
{
    /// <summary>Stores the trusted epochs, removes snapshots of other histories, and finishes an interrupted installation.</summary>
    /// <exception cref="AbandonedStateException">The store has committed a block that the history excludes.</exception>
    public static void Reconcile(IReplicaStore store, EpochChain epochs)
    {
        LiveSalvage.RequireNone(store);
        var history = epochs.History;
        if (store.FindCommitted(store.CommittedHeight) is { } last && history.Excludes(last.Epoch, last.Height, last.Id))
            throw new AbandonedStateException(last.Height, last.Epoch);
        foreach (var handover in epochs.Since(new Epoch(store.Handovers.Count)))
            store.Keep(handover);
        foreach (var (manifest, certificate) in store.Snapshots.All.ToList())
        {
            if (certificate is not null && !Belongs(certificate, store, history))
                store.Snapshots.Remove(manifest.Digest);
        }

        if (store.Snapshots.All is [.., { Certificate: not null } fetched] && fetched.Height > store.CommittedHeight
            && store.Snapshots.LastBlockOf(fetched.Manifest.Digest, epochs.Latest.Limits.Largest, epochs.Latest.ChainId) is { } root)
        {
            store.Restart(root);
        }
    }

    private static bool Belongs(CheckpointCertificate checkpoint, IReplicaStore store, ChainHistory history)
    {
        var (epoch, height, block, _) = checkpoint.Statement;
        if (height <= store.CommittedHeight)
            return store.FindCommitted(height) is { } committed ? committed.Id == block : !history.Excludes(epoch, height, block);
        // The evidence for an ended epoch is not stored, so such a snapshot is fetched again.
        return CheckpointClaim.Of(history, new(checkpoint)) is { } claim && CheckpointClaim.Confirmed.Of(claim) is not null;
    }
}
