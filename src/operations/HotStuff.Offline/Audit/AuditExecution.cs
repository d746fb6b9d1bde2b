using System.Buffers;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Executes the blocks of an audit, and compares the state with each certified checkpoint.</summary>
internal sealed class AuditExecution(ReplicatedState state, IStateMachine machine, KnownEpochs epochs, ScratchEntries? entries)
    : IHistoryConsumer
{
    private const int PieceBytes = 256 * 1024;

    // The digests of the snapshots since the last certified one. A certificate comes after its block, and only for some snapshots.
    private readonly Dictionary<Height, Digest> _snapshots = [];
    private Height _compared = state.Height;

    public int Checkpoints { get; private set; }

    /// <summary>The height up to which a checkpoint has confirmed the state.</summary>
    public Height Compared => _compared;

    public void Committed(Block block)
    {
        OfflineState.RequireMachine(epochs.Chain.Find(block.Epoch)!, machine);
        try
        {
            state.Execute(block);
            // A full snapshot of entries on disk would be buffered in memory.
            if (state.Limits.PagedCheckpoints)
                entries?.AfterBlock(block.Height);
            if (state.IsSnapshotDue)
                _snapshots[block.Height] = DigestOfSnapshot(state, block, entries);
        }
        catch (Exception problem) when (problem is not (StoreException or IOException))
        {
            var reason = PlainText.Of($"{problem.GetType().Name}: {problem.Message}");
            throw new StoreException($"the program fails in block {block.Height.Number}: {reason}", problem);
        }
    }

    public void Certified(CheckpointStatement checkpoint)
    {
        if (checkpoint.Height <= _compared)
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
        using var snapshot = state is { Limits.PagedCheckpoints: true, Stored: { } stored }
            ? state.BeginSnapshot(
                entries?.IndexAt(block.Height) ?? new PageIndexSnapshot(stored.Store.Stored, earlier: null), isPaged: true)
            : state.BeginSnapshot();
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
