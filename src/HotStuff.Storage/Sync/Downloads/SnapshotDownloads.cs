using System.Buffers;
using HotStuff.StateStore;

namespace HotStuff.Sync;

/// <summary>One of the stages of a snapshot: evidence, manifest, chunks, and pages if the chunks are an index of pages.</summary>
internal closed class SnapshotDownload(SnapshotAttempt attempt) : Download
{
    public SnapshotAttempt Attempt { get; } = attempt;

    protected Digest Snapshot => Attempt.Statement.Snapshot;

    protected static Part PartOf(SyncRequest request, Func<SyncResponse.Piece, Outcome> accept) => new(request, response => response switch
    {
        SyncResponse.Piece { Bytes.IsEmpty: true } => Outcome.Absent,
        SyncResponse.Piece piece => accept(piece),
        _ => Outcome.Invalid,
    });
}

/// <summary>Fetches the manifest. Its pieces cannot be verified individually, so each peer that is asked must send all of them.</summary>
internal sealed class ManifestDownload(SnapshotAttempt attempt) : SnapshotDownload(attempt)
{
    public override int? Window => 1;

    public SnapshotManifest? Manifest { get; private set; }

    public override Progress Advance() => Manifest is null ? Progress.Waiting : Progress.Complete;

    public override (Part Part, Action Release)? Next(ReplicaId peer) => (PieceAfter(new ArrayBufferWriter<byte>()), NoReservation);

    private Part PieceAfter(ArrayBufferWriter<byte> copy) =>
        PartOf(new SyncRequest.Manifest(Snapshot, copy.WrittenCount / Attempt.Limits.SnapshotChunkBytes), piece => Accept(copy, piece));

    private Outcome Accept(ArrayBufferWriter<byte> copy, SyncResponse.Piece piece)
    {
        // The claimed length is bounded, and memory is allocated only for received bytes.
        var limits = Attempt.Limits;
        if (piece.Total > SnapshotManifest.MaxEncodedBytes(limits)
            || piece.Bytes.Length != Math.Min(limits.SnapshotChunkBytes, piece.Total - copy.WrittenCount))
        {
            return Outcome.Invalid;
        }

        copy.Write(piece.Bytes.Span);
        if (copy.WrittenCount < piece.Total)
            return Outcome.Accepted with { Then = PieceAfter(copy) };
        if (SnapshotManifest.TryDecode(copy.WrittenSpan, limits) is not { } manifest || manifest.Digest != Snapshot
            || manifest.Height != Attempt.Statement.Height || manifest.Block != Attempt.Statement.Block)
        {
            return Outcome.Invalid;
        }

        Manifest = manifest;
        return Outcome.Accepted;
    }
}

/// <summary>Fetches the chunks that the manifest lists by digest. They are stored, so the download resumes after a restart.</summary>
internal sealed class ChunkDownload(SnapshotAttempt attempt, IPartialSnapshot partial) : SnapshotDownload(attempt)
{
    private readonly HashSet<int> _asked = [];

    public SnapshotManifest Manifest => partial.Manifest;

    public override Progress Advance()
    {
        if (partial.Missing.Any())
            return Progress.Waiting;
        partial.Complete();
        return Progress.Complete;
    }

    public override (Part Part, Action Release)? Next(ReplicaId peer)
    {
        foreach (var chunk in partial.Missing)
        {
            if (_asked.Add(chunk))
                return (PartOf(new SyncRequest.Chunk(Snapshot, chunk), piece => Accept(chunk, piece)), () => _asked.Remove(chunk));
        }

        return null;
    }

    public override void Dispose()
    {
        partial.Dispose();
        base.Dispose();
    }

    private Outcome Accept(int chunk, SyncResponse.Piece piece) =>
        partial.Add(chunk, piece.Bytes.Span) ? Outcome.Accepted : Outcome.Invalid;
}

/// <summary>Fetches the pages that a stored index lists by digest, except those that this replica can copy from its own disk.</summary>
internal sealed class PageDownload(SnapshotAttempt attempt, ReplicaEvent.CheckpointFetched root, PageFetch pages)
    : SnapshotDownload(attempt)
{
    private readonly HashSet<PageGroup> _asked = [];

    public ReplicaEvent.CheckpointFetched Root => root;

    public long CopiedBytes => pages.CopiedBytes;

    public override Progress Advance()
    {
        try
        {
            pages.Advance();
        }
        catch (InvalidDataException)
        {
            // The index was damaged or pruned meanwhile.
            return Progress.Failed;
        }

        return pages.IsComplete ? Progress.Complete
            : pages.Missing.Any() ? Progress.Waiting
            : Progress.Working;
    }

    public override (Part Part, Action Release)? Next(ReplicaId peer) => pages.Missing.FirstOrDefault(_asked.Add) is { } group
        ? (PieceAfter(group, new ArrayBufferWriter<byte>()), () => _asked.Remove(group))
        : null;

    public override void Dispose()
    {
        pages.Dispose();
        base.Dispose();
    }

    private Part PieceAfter(PageGroup group, ArrayBufferWriter<byte> copy) =>
        PartOf(new SyncRequest.Pages(Snapshot, group.RequestAfter(copy.WrittenCount)), piece => Accept(group, copy, piece));

    private Outcome Accept(PageGroup group, ArrayBufferWriter<byte> copy, SyncResponse.Piece piece)
    {
        if (group.IsComplete)
            return Outcome.Accepted;
        if (piece.Bytes.Length != Math.Min(Attempt.Limits.SnapshotChunkBytes, group.MissingBytes - copy.WrittenCount))
            return Outcome.Invalid;

        // A long page takes several pieces, which cannot be verified individually.
        copy.Write(piece.Bytes.Span);
        return copy.WrittenCount < group.MissingBytes ? Outcome.Accepted with { Then = PieceAfter(group, copy) }
            : group.Take(copy.WrittenMemory) ? Outcome.Accepted
            : Outcome.Invalid;
    }
}
