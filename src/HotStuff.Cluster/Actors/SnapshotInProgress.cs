using System.Buffers;
using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.StateMachine;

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
