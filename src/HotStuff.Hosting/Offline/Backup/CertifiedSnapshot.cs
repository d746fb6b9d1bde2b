using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>The snapshot of a checkpoint, outside a replica. Every read is verified against the manifest.</summary>
internal abstract class CertifiedSnapshot(CheckpointCertificate checkpoint, SnapshotManifest manifest, KnownEpochs epochs)
{
    public CheckpointCertificate Checkpoint => checkpoint;

    public SnapshotManifest Manifest => manifest;

    private ChainId Chain => epochs.Chain.Latest.ChainId;

    /// <summary>The snapshot's last block.</summary>
    public Block ReadRoot()
    {
        using var contents = Open();
        return ReplicatedState.LastBlockOf(contents, epochs.Chain.Latest.Limits.Largest, Chain) is { } root
            && (root.Height, root.Id) == (checkpoint.Height, checkpoint.Statement.Block)
                ? root
                : throw Altered("the snapshot lacks its certified block");
    }

    /// <summary>Whether the snapshot is an index of pages, whose entries are stored apart from its chunks.</summary>
    public bool IsPaged()
    {
        using var contents = Open();
        return ReplicatedState.IsPaged(contents);
    }

    public IEnumerable<Page> ReadIndex()
    {
        using var head = Open();
        using var index = Open(ReplicatedState.FindMachine(head, Chain, epochs.LimitsIn));
        foreach (var page in Page.ReadAll(index))
            yield return page;
    }

    /// <summary>Loads the snapshot into a state, without the entries of its pages.</summary>
    public void LoadInto(ReplicatedState state)
    {
        using var contents = Open();
        state.Restore(contents, Chain, restorePages: _ => { });
    }

    /// <summary>Returns the chunks and then the pages, as the records of a backup.</summary>
    public abstract IEnumerable<FileRecord> ReadAll();

    protected abstract IEnumerable<FileRecord> ReadChunks();

    protected abstract StoreException Altered(string how);

    private SnapshotStream Open(long position = 0)
    {
        var chunks = ReadChunks().Skip((int)(position / manifest.ChunkBytes)).GetEnumerator();
        return new SnapshotStream(_ => chunks.MoveNext() ? chunks.Current.Content : default(ReadOnlyMemory<byte>?), manifest, position);
    }
}
