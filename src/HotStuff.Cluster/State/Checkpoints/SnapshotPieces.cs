using System.Buffers;
using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Streams a snapshot to the <see cref="SnapshotActor"/> at the disk's pace: between blocks, or on the checkpoint thread if the state has a
/// database. One buffer is filled while the other is written. Reusing them avoids gigabytes of garbage.
/// </summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage(
    "Design", "CA1001:Types that own disposable fields should be disposable", Justification = "End disposes them.")]
internal sealed class SnapshotInProgress
{
    // Filling a piece delays commands by half a millisecond.
    private const int PieceBytes = 256 * 1024;

    private readonly ArrayBufferWriter<byte>[] _buffers = [new(PieceBytes), new(PieceBytes)];
    private readonly CancellationTokenSource _ended = new();
    private readonly SnapshotSource _source;
    private readonly IActorRef _target;
    private int _pieces;
    private bool _isOver;

    public SnapshotInProgress(Block block, ExecutorSetup setup)
    {
        Block = block;
        _target = setup.Snapshots;
        _source = setup.Backend.BeginSnapshot(_ended.Token);
    }

    public Block Block { get; }

    public void Begin(IActorRef self)
    {
        foreach (var _ in _buffers)
            WriteNext(self);
    }

    /// <summary>Sends the next piece, if any. The buffer's previous piece must have been acknowledged.</summary>
    public void WriteNext(IActorRef self) => Run(() =>
    {
        if (_isOver || _ended.IsCancellationRequested)
            return;
        var piece = _buffers[_pieces++ % _buffers.Length];
        piece.ResetWrittenCount();
        // Set first, so that an exception ends the snapshot. If it continued, it would lack entries.
        _isOver = true;
        try
        {
            _isOver = !_source.Snapshot.WriteNext(piece, PieceBytes);
            _target.Tell(new SnapshotActor.Piece(Block, new ReadOnlySequence<byte>(piece.WrittenMemory), _isOver), self);
        }
        catch (Exception exception) when (_source.Thread is not null && exception is OperationCanceledException or InvalidDataException)
        {
            // A newer snapshot has replaced this one, or the index that it is based on is gone.
            self.Tell(new SnapshotActor.PieceTaken(Block.Id, IsOver: true), ActorRefs.NoSender);
        }
    });

    public void End()
    {
        _ended.Cancel();
        Run(_source.Snapshot.Dispose);
    }

    private void Run(Action job)
    {
        if (_source.Thread is { } thread)
            thread.Run(job);
        else
            job();
    }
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
            var min = SnapshotRank.MinOf(uncertified, snapshot => snapshot.Manifest.Block);
            uncertified.Remove(min);
            snapshots.Remove(min.Manifest.Digest);
        }
    }
}
