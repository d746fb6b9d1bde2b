using System.Buffers;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Executes the blocks of an audit, and compares the state with each certified checkpoint.</summary>
internal sealed class AuditExecution(OfflineState offline, IStateMachine machine) : IArchiveConsumer
{
    private const int PieceBytes = 256 * 1024;

    // The digests of the snapshots since the last certified one. A certificate comes after its block, and only for some snapshots.
    private readonly Dictionary<Height, Digest> _snapshots = [];
    private Height _compared = offline.State.Height;

    public int Checkpoints { get; private set; }

    /// <summary>The height up to which a checkpoint has confirmed the state.</summary>
    public Height Compared => _compared;

    /// <summary>The number of blocks that have matched a stored checksum.</summary>
    public long Confirmed => offline.Checksums.Confirmed;

    public void Committed(Block block)
    {
        if (offline.HasStopped)
            return;
        OfflineState.RequireMachine(offline.Epochs.Chain.Find(block.Epoch)!, machine);
        try
        {
            offline.Execute(block);
            if (offline.State.IsSnapshotDue)
                _snapshots[block.Height] = DigestOfSnapshot(offline.State, block, offline.Entries);
        }
        catch (Exception problem) when (problem is not (StoreException or IOException))
        {
            var reason = PlainText.Of($"{problem.GetType().Name}: {problem.Message}");
            throw new StoreException($"the program fails in block {block.Height.Number}: {reason}", problem);
        }
    }

    public void Certified(CheckpointStatement checkpoint)
    {
        if (checkpoint.Height <= _compared || (offline.HasStopped && checkpoint.Height > offline.State.Height))
            return;
        if (_snapshots.GetValueOrDefault(checkpoint.Height) != checkpoint.Snapshot)
        {
            throw new StoreException(
                $"the state at height {checkpoint.Height.Number} differs from the certified checkpoint, and was the same at height "
                + $"{_compared.Number}: this program is not the one that the replicas ran, or it is not deterministic");
        }

        foreach (var height in _snapshots.Keys.Where(height => height <= checkpoint.Height).ToList())
            _snapshots.Remove(height);
        _compared = checkpoint.Height;
        Checkpoints++;
    }

    /// <summary>Takes the snapshot that is due after a block, and returns the digest that replicas sign.</summary>
    public static Digest DigestOfSnapshot(ReplicatedState state, Block block, ScratchEntries? entries = null)
    {
        state.MarkSnapshot();
        using var snapshot = state.Stored?.Store switch
        {
            { } store when state.Limits.PagedCheckpoints => state.BeginSnapshot(
                entries?.IndexAt(block.Height) ?? new PageIndexSnapshot(store.Stored, earlier: null), isPaged: true),
            // The state machine would buffer a full snapshot of entries on disk.
            { Stored: OverlayEntries onDisk } store => state.BeginSnapshot(new EntrySnapshot(onDisk, store.Format), isPaged: false),
            _ => state.BeginSnapshot(),
        };
        using var chunks = new ChunkDigests(state.Limits.SnapshotChunkBytes);
        var piece = new ArrayBufferWriter<byte>();
        for (var hasMore = true; hasMore; piece.ResetWrittenCount())
        {
            hasMore = snapshot.WriteNext(piece, PieceBytes);
            chunks.Add(piece.WrittenSpan);
        }

        return SnapshotManifest.Of(block, chunks).Digest;
    }
}
