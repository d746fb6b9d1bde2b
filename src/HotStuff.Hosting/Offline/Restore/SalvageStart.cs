using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Writes an approved salvage into a restored store, whose node then starts in the new epoch.</summary>
internal static class SalvageStart
{
    /// <exception cref="StoreException">The salvage is not approved, or is not for this data directory.</exception>
    public static void In(string directory, Genesis genesis, VerifiedSalvage salvage)
    {
        var id = RestoreId.TryParse(RestoredStore.IdOf(directory) ?? "") ?? throw new StoreException(
            $"{directory} does not wait for a salvage: it has begun one already, or was not restored with --lost-chain");
        using (var store = ReplicaStores.Open(directory, Durability.Fsync, genesis.ChainId, genesis.Limits))
            In(store, id, salvage);
        File.Delete(Path.Combine(directory, RestoredStore.IdFile));
        DurableFile.FlushDirectory(directory);
    }

    /// <summary>After an interruption, it continues where it has stopped.</summary>
    public static void In(IReplicaStore store, RestoreId id, VerifiedSalvage salvage)
    {
        if ((salvage.WhyNotFor(id) ?? salvage.Missing) is { } problem)
            throw new StoreException($"the salvage cannot begin: {problem}");
        var (closing, handover) = (salvage.Closing, salvage.ToHandover());
        if (store.FindCommitted(closing.Height) is { } written && written.Id != closing.Id)
            throw new StoreException("the data directory holds a part of another salvage: repeat that one, or restore again");
        foreach (var block in store.Uncommitted().OrderBy(block => block.Height).Append(closing).ToList())
            Commit(block);
        if (store.Handovers.Count == closing.Epoch.Number)
            store.Keep(handover);
        Commit(Block.Opening(salvage.Kept.Latest.ChainId, closing));
        store.Persist(SafetyRecord.Initial(handover.End.Opening));
        store.Flush();

        void Commit(Block block)
        {
            if (block.Height > store.CommittedHeight)
                store.Commit([block]);
        }
    }
}
