using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Adds whatever is readable in a stopped node's stores to a copy.</summary>
internal sealed class StoreScan(ChainCopy copy, Genesis genesis, WorkProgress progress)
{
    private const long CacheBytes = 8 * 1024 * 1024;

    /// <summary>Opening a store writes to it, so this opens a temporary duplicate. The entries of the state are read in place.</summary>
    public void AddDirectory(string directory)
    {
        var duplicate = copy.CreateScratch().PathOf("store");
        StoreFiles.Duplicate(directory, duplicate, bytes => progress.Bytes("read", bytes));
        IReplicaStore store;
        try
        {
            store = copy.Own(ReplicaStores.Open(duplicate, Durability.Os, genesis.ChainId, genesis.Limits));
        }
        catch (StoreException problem)
        {
            throw new StoreException((problem.Damage ?? problem.Message).Replace(duplicate, directory, StringComparison.Ordinal), problem);
        }

        var state = Path.Combine(directory, "state");
        if (StoreFiles.FindSpecialFile(state) is { } special)
        {
            copy.Note($"{special} is a link, a pipe or a device, so the state is not read");
            state = Path.Combine(duplicate, "state");
        }

        Add(store, new RocksDisk(state, CacheBytes));
    }

    public void Add(IReplicaStore store, IStateDisk disk)
    {
        foreach (var handover in store.Handovers)
            copy.Add(handover);
        var epochs = new KnownEpochs(genesis.Trusting([]), store.Handovers);
        foreach (var (manifest, checkpoint) in store.Snapshots.All)
        {
            if (checkpoint?.Statement.Snapshot == manifest.Digest)
                copy.Try(() => copy.Add(new StoreSnapshot(store.Snapshots, disk, checkpoint, manifest, epochs)));
        }

        for (var height = store.OldestHeight; height <= store.CommittedHeight && !copy.IsHopeless; height = height.Next)
            copy.Try(() => AddCommitted(store, height));
        copy.Try(() =>
        {
            foreach (var block in store.Uncommitted().TakeWhile(_ => !copy.IsHopeless))
                copy.AddAlone(block, () => block);
        });
        var record = store.LoadRecord();
        foreach (var certificate in new[] { record?.HighQc, record?.Lock, store.LastCertificate }.OfType<QuorumCertificate>())
        {
            if (store.Find(certificate.Block) is { } block)
                copy.Certificates.Add((block.Height, certificate));
        }
    }

    private static IEnumerable<Block?> BlocksFrom(IReplicaStore store, Height height)
    {
        for (; height <= store.CommittedHeight; height = height.Next)
            yield return store.FindCommitted(height);
    }

    private void AddCommitted(IReplicaStore store, Height height)
    {
        var block = store.FindCommitted(height) ?? throw new StoreException($"block {height.Number} is missing");
        copy.Add(block, () => BlocksFrom(store, height));
        progress.Count("read", "stored blocks", height.Number - store.OldestHeight.Number);
    }
}
