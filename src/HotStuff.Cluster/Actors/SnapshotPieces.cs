using Akka.Event;
using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>Writes snapshot pieces to disk and removes excess uncertified snapshots.</summary>
internal sealed class SnapshotPieces(ISnapshotStore snapshots, Func<Epoch, ProtocolLimits> limitsIn, ILoggingAdapter log)
{
    private (BlockId Block, ISnapshotWriter Writer)? _taking;

    /// <summary>Writes a piece; returns the manifest once the snapshot is complete.</summary>
    public (bool WantsMore, SnapshotManifest? Whole) Take(SnapshotActor.Piece piece)
    {
        var limits = limitsIn(piece.Block.Epoch);
        if (_taking?.Block != piece.Block.Id)
        {
            GiveUp();
            _taking = (piece.Block.Id, snapshots.Begin(piece.Block, limits.SnapshotChunkBytes));
        }

        var writer = _taking!.Value.Writer;
        writer.Write(piece.Contents);
        if (writer.Size > SnapshotManifest.MaxSize(limits))
        {
            log.Warning("the state is larger than a snapshot may be ({0} bytes): none was taken", SnapshotManifest.MaxSize(limits));
            GiveUp();
            return (false, null);
        }

        if (!piece.IsLast)
            return (true, null);
        var whole = writer.Complete().Manifest;
        GiveUp();
        ForgetUncertified();
        return (false, whole);
    }

    public void GiveUp()
    {
        _taking?.Writer.Dispose();
        _taking = null;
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
