using System.Buffers;
using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Streams a snapshot to the <see cref="SnapshotActor"/> between blocks, at the disk's pace. One buffer is filled while the other is
/// written. Reusing them avoids gigabytes of garbage.
/// </summary>
internal sealed class SnapshotInProgress(Block block, IStateSnapshot state, IActorRef target)
{
    // Filling a piece delays commands by half a millisecond.
    private const int PieceBytes = 256 * 1024;

    private readonly ArrayBufferWriter<byte>[] _buffers = [new(PieceBytes), new(PieceBytes)];
    private int _pieces;
    private bool _isWritten;

    public Block Block => block;

    public void Begin(IActorRef self)
    {
        foreach (var _ in _buffers)
            WriteNext(self);
    }

    /// <summary>Sends the next piece, if any. The buffer's previous piece must have been acknowledged.</summary>
    public void WriteNext(IActorRef self)
    {
        if (_isWritten)
            return;
        var piece = _buffers[_pieces++ % _buffers.Length];
        piece.ResetWrittenCount();
        _isWritten = !state.WriteNext(piece, PieceBytes);
        target.Tell(new SnapshotActor.Piece(block, new ReadOnlySequence<byte>(piece.WrittenMemory), _isWritten), self);
    }

    public void End() => state.Dispose();
}

/// <summary>Writes snapshot pieces to disk and removes excess uncertified snapshots.</summary>
internal sealed class SnapshotPieces(ISnapshotStore snapshots, Func<Epoch, ProtocolLimits> limitsIn, ILoggingAdapter log)
{
    private (BlockId Block, ISnapshotWriter Writer)? _writing;

    /// <summary>Writes a piece; returns the manifest once the snapshot is complete.</summary>
    public (bool WantsMore, SnapshotManifest? Whole) Write(SnapshotActor.Piece piece)
    {
        var limits = limitsIn(piece.Block.Epoch);
        if (_writing?.Block != piece.Block.Id)
        {
            Close();
            _writing = (piece.Block.Id, snapshots.Begin(piece.Block, limits.SnapshotChunkBytes));
        }

        var writer = _writing!.Value.Writer;
        writer.Write(piece.Contents);
        if (writer.Size > SnapshotManifest.MaxSize(limits))
        {
            log.Warning("the state is larger than a snapshot may be ({0} bytes): none was taken", SnapshotManifest.MaxSize(limits));
            Close();
            return (false, null);
        }

        if (!piece.IsLast)
            return (true, null);
        var whole = writer.Complete().Manifest;
        Close();
        ForgetUncertified();
        return (false, whole);
    }

    /// <summary>Closes the writer. An incomplete snapshot is discarded.</summary>
    public void Close()
    {
        _writing?.Writer.Dispose();
        _writing = null;
    }

    private void ForgetUncertified()
    {
        var uncertified = snapshots.All.Where(snapshot => snapshot.Certificate is null).ToList();
        while (uncertified.Count > SnapshotActor.MostUncertified)
        {
            var least = SnapshotRank.LeastOf(uncertified, snapshot => snapshot.Manifest.Block);
            uncertified.Remove(least);
            snapshots.Remove(least.Manifest.Digest);
        }
    }
}
