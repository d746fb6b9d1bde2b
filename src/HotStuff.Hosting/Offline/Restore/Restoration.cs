using System.Text;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Fills the empty stores of a replica from a <see cref="RestorableChain"/> (docs/operate/restore.md).</summary>
internal sealed class Restoration(RestorableChain history)
{
    private const long CacheBytes = 8 * 1024 * 1024;

    /// <summary>Set if the whole chain was lost. No node then starts on the data before <see cref="SalvageStart"/> has run.</summary>
    public RestoreId? Id { get; init; }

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
        if (Id is { } id)
            DurableFile.Create(Path.Combine(target.Path, RestoredStore.IdFile), Encoding.ASCII.GetBytes($"{id}\n"), overwrite: false);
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
        // A repeated restore needs the record's certificate. The floor prevents votes in the lost history, even if the id's file is lost.
        if (Id is not null)
            store.Persist(SafetyRecord.Initial(history.Certificate) with { Floor = LiveSalvage.Floor });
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
