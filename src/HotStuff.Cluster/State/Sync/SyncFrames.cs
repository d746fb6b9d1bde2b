using HotStuff.Consensus;
using HotStuff.Sync;

namespace HotStuff.Cluster;

/// <summary>
/// Translates between catch-up messages on the wire and the messages of <see cref="CatchUp"/> and <see cref="SyncServer"/>.
/// </summary>
internal static class SyncFrames
{
    /// <summary>Null for a message of another kind.</summary>
    public static SyncMessage? Read(TokenMessage message) => message switch
    {
        BlockRequest m => new SyncRequest.Blocks(m.Head, m.Above, m.MaxBytes) { Id = m.Request },
        RangeRequest m => new SyncRequest.Range(m.First, m.Count, m.MaxBytes) { Id = m.Request },
        SnapshotRequest { Pages.IsEmpty: false } m => new SyncRequest.Pages(m.Snapshot, m.Pages) { Id = m.Request },
        SnapshotRequest { OfManifest: true } m => new SyncRequest.Manifest(m.Snapshot, m.Piece) { Id = m.Request },
        SnapshotRequest m => new SyncRequest.Chunk(m.Snapshot, m.Piece) { Id = m.Request },
        BlockResponse m => new SyncResponse.Blocks(m.Blocks, m.More, m.Checkpoint) { Id = m.Request },
        RangeResponse m => new SyncResponse.Range(m.Blocks, m.Certificate) { Id = m.Request },
        SnapshotResponse m => new SyncResponse.Piece(m.Piece, m.Total) { Id = m.Request },
        _ => null,
    };

    public static OutboundFrame Encode(SyncMessage message, UInt128 token, ReplicaId from) => message switch
    {
        SyncRequest.Blocks m => WireEncoder.Encode(new BlockRequest(token, from, m.Id, m.Head, m.Above, m.MaxBytes)),
        SyncRequest.Range m => WireEncoder.Encode(new RangeRequest(token, from, m.Id, m.First, m.Count, m.MaxBytes)),
        SyncRequest.Manifest m => WireEncoder.Encode(new SnapshotRequest(token, from, m.Id, m.Snapshot, OfManifest: true, m.Piece)),
        SyncRequest.Chunk m => WireEncoder.Encode(new SnapshotRequest(token, from, m.Id, m.Snapshot, OfManifest: false, m.Index)),
        SyncRequest.Pages m => WireEncoder.Encode(new SnapshotRequest(token, from, m.Id, m.Snapshot, false, 0) { Pages = m.Runs }),
        SyncResponse.Blocks m => WireEncoder.Encode(new BlockResponse(token, from, m.Id, m.NewestFirst, m.More, m.Checkpoint)),
        SyncResponse.Range m => WireEncoder.Encode(new RangeResponse(token, from, m.Id, m.OldestFirst, m.Certificate)),
        SyncResponse.Piece m => WireEncoder.Encode(new SnapshotResponse(token, from, m.Id, m.Bytes, m.Total)),
    };
}
