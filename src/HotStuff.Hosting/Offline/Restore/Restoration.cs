using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Fills the empty stores of a replica from a <see cref="ProvenHistory"/> (docs/operate/backup.md).</summary>
internal sealed class Restoration(ProvenHistory history)
{
    private const long CacheBytes = 8 * 1024 * 1024;

    /// <summary>
    /// Set if the whole chain was lost, so that no replica can tell this one what it has signed. The replica then signs no vote or
    /// proposal up to the view of this time, which only a later <see cref="Salvage"/> passes.
    /// </summary>
    public DateTimeOffset? ChainLostAt { get; init; }

    public WorkProgress Progress { get; init; } = WorkProgress.None;

    /// <summary>Restores into a data directory, which must be empty or absent. It is left empty if the restore fails.</summary>
    public void Into(string directory, Genesis genesis)
    {
        using var target = new NewDirectory(directory);
        Into(target, genesis);
    }

    public void Into(NewDirectory target, Genesis genesis)
    {
        using (var store = ReplicaStores.Open(target.Path, Durability.Fsync, genesis.ChainId, genesis.Limits))
            Into(store, new RocksDisk(Path.Combine(target.Path, "state"), CacheBytes));
        using (var checksums = new ChecksumFolder(target.Path))
            Into(checksums);
        target.Complete();
    }

    public void Into(IChecksumDisk checksums)
    {
        foreach (var page in history.ReadChecksums())
            checksums.Write(page.Number, offset: 0, page.Encoded, flushes: true);
    }

    public void Into(IReplicaStore store, IStateDisk disk)
    {
        foreach (var handover in history.Epochs.Since(Epoch.Genesis))
            store.Keep(handover);
        CopyState(store, disk);
        foreach (var block in history.ReadBlocks())
        {
            if (block.Height <= history.Committed.Height)
                store.Commit([block]);
            else
                store.Put([block]);
            Progress.Count("restored", "blocks", block.Height.Number, history.Last.Height.Number);
        }

        // Without a record, the replica asks the others what it has signed, as it does with an empty disk.
        if (ChainLostAt is { } time)
            store.Persist(SafetyRecord.Initial(history.Certificate) with { Floor = Salvage.ViewAt(time) });
        store.Flush();
    }

    private void CopyState(IReplicaStore store, IStateDisk disk)
    {
        var manifest = history.Snapshot?.Manifest;
        using var chunks = manifest is null ? null : store.Snapshots.Fetch(manifest, history.Checkpoint!);
        using (var database = history.Snapshot?.IsPaged() == true ? disk.Open(Checkpoints.NameOf(manifest!.Height, manifest.Block)) : null)
        using (var entries = database is null ? null : new EntryLoader(database))
        {
            var (index, bytes) = (0, 0L);
            foreach (var record in history.ReadState())
            {
                if (record.Kind == RecordKind.Chunk)
                    chunks!.Add(index++, record.Content.Span);
                else
                    entries!.AddPage(record.Content.Span);
                Progress.Bytes("restored", bytes += record.Content.Length);
            }

            entries?.Commit();
        }

        if (chunks?.Complete() is not null)
            store.Restart(history.Snapshot!.ReadRoot());
    }
}
