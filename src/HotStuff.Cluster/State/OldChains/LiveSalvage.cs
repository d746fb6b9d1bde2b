using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>Version 0.6.0 restored a replica by setting a floor that only a salvage among running replicas could pass.</summary>
internal static class LiveSalvage
{
    /// <summary>No replica reaches this view by itself: it is 3,500 years away at 10,000 views a second.</summary>
    public static View Floor => new(1L << 50);

    /// <exception cref="StoreException">The store waits for such a salvage, so its replica could never vote.</exception>
    public static void RequireNone(IReplicaStore store)
    {
        var reached = store.FindCommitted(store.CommittedHeight)?.Epoch ?? Epoch.Genesis;
        if (store.LoadRecord() is { } record && record.Floor >= Floor && record.Epoch >= reached)
        {
            throw new StoreException(
                "the data directory was restored, and no salvage has begun in it: move it away, and name it as a copy when you restore "
                + "again (docs/operate/restore.md)");
        }
    }
}
