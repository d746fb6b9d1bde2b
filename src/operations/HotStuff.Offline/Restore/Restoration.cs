using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Fills the empty stores of a replica from a <see cref="Backup"/> (docs/operate/backup.md).</summary>
internal sealed class Restoration(Backup backup)
{
    private const long CacheBytes = 8 * 1024 * 1024;

    /// <summary>
    /// Set if the whole chain was lost, so that no replica can tell this one what it has signed. The replica then signs no vote or
    /// proposal up to the view of this time, which only a later <see cref="Salvage"/> passes.
    /// </summary>
    public DateTimeOffset? ChainLostAt { get; init; }

    /// <summary>Receives the offset that has been read.</summary>
    public Action<long> Progress { get; init; } = _ => { };

    /// <summary>Restores into a data directory, which must be empty or absent. It is left empty if the restore fails.</summary>
    public void Into(string directory, Genesis genesis)
    {
        directory = Path.GetFullPath(directory);
        // A new file system has lost+found.
        if (Directory.Exists(directory) && Directory.GetFileSystemEntries(directory).Any(entry => Path.GetFileName(entry) != "lost+found"))
            throw new StoreException($"{directory} is not empty, and a restore never overwrites data: move its contents away first");
        // The directory may be a mount point, which cannot be replaced by renaming.
        var staging = Path.Combine(directory, RestoredStore.Staging);
        try
        {
            using var store = ReplicaStores.Open(staging, Durability.Fsync, genesis.ChainId, genesis.Limits);
            Into(store, new RocksDisk(Path.Combine(staging, "state"), CacheBytes));
        }
        catch when (Directory.Exists(staging))
        {
            Directory.Delete(staging, recursive: true);
            throw;
        }

        foreach (var entry in Directory.GetFileSystemEntries(staging))
            Directory.Move(entry, Path.Combine(directory, Path.GetFileName(entry)));
        NewFile.FlushName(staging);
        Directory.Delete(staging);
        NewFile.FlushName(staging);
    }

    public void Into(IReplicaStore store, IStateDisk disk)
    {
        foreach (var handover in backup.Epochs.Since(Epoch.Genesis))
            store.Keep(handover);
        CopyState(store, disk);
        foreach (var block in backup.ReadBlocks())
        {
            if (block.Height <= backup.Committed.Height)
                store.Commit([block]);
            else
                store.Put([block]);
        }

        // Without a record, the replica asks the others what it has signed, as it does with an empty disk.
        if (ChainLostAt is { } time)
            store.Persist(SafetyRecord.Initial(backup.Certificate) with { Floor = Salvage.ViewAt(time) });
        store.Flush();
    }

    private void CopyState(IReplicaStore store, IStateDisk disk)
    {
        var manifest = backup.Snapshot?.Manifest;
        using var chunks = manifest is null ? null : store.Snapshots.Fetch(manifest, backup.Checkpoint!);
        using (var database = backup.Snapshot?.IsPaged() == true ? disk.Open(Checkpoints.NameOf(manifest!.Height, manifest.Block)) : null)
        using (var entries = database is null ? null : new EntryLoader(database))
        {
            var index = 0;
            foreach (var record in backup.ReadState())
            {
                if (record.Kind == RecordKind.Chunk)
                    chunks!.Add(index++, record.Content.Span);
                else
                    entries!.AddPage(record.Content.Span);
                Progress(record.Next);
            }

            entries?.Commit();
        }

        if (chunks?.Complete() is not null)
            store.Restart(backup.Snapshot!.ReadRoot());
    }
}
