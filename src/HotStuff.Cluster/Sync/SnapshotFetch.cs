using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Downloads a snapshot that replaces pruned blocks, on the sync actor's thread. The manifest comes from one peer. The contents come from
/// several, and each piece is checked by its digest. Pieces are stored, so the download resumes after a restart.
/// </summary>
internal sealed class SnapshotFetch(
    Verified<CheckpointCertificate> certificate, ReplicaId namedBy, IReplicaStore store, ChainId chain, ProtocolLimits limits) : IDisposable
{
    // Consecutive failures before giving up. The protocol retries.
    private const int MostFailures = 16;

    private readonly MemoryStream _manifest = new();
    private readonly SortedSet<int> _underWay = [];
    private IPartialSnapshot? _partial;
    private PeerLink? _source;
    private int _total;
    private int _failures;

    /// <summary>The peer that offered the checkpoint.</summary>
    public ReplicaId NamedBy => namedBy;

    public Height Height => certificate.Value.Height;

    /// <summary>The digest of its manifest.</summary>
    public Digest Snapshot => certificate.Value.Statement.Snapshot;

    public bool IsHopeless => _failures >= MostFailures;

    public bool IsIdle => _underWay.Count == 0;

    private CheckpointStatement Statement => certificate.Value.Statement;

    /// <summary>The next piece to request and its peer, with at most <paramref name="most"/> in flight.</summary>
    public (PeerLink Peer, Piece Piece)? Next(PeerLink best, int most)
    {
        if (IsHopeless || _underWay.Count >= most)
            return null;
        if (_partial is not null)
        {
            foreach (var chunk in _partial.Missing)
            {
                if (_underWay.Add(chunk))
                    return (best, new Piece(false, chunk));
            }

            return null;
        }

        // Manifest pieces cannot be verified singly. Fetching them in order from one peer identifies a liar.
        if (_underWay.Count > 0)
            return null;
        _source ??= best;
        var next = (int)(_manifest.Length / limits.SnapshotChunkBytes);
        _underWay.Add(next);
        return (_source, new Piece(true, next));
    }

    /// <summary>Accepts a piece. False if it is invalid or empty; another peer is then asked.</summary>
    public bool Take(Piece piece, ReadOnlySpan<byte> bytes, int total)
    {
        _underWay.Remove(piece.Index);
        var taken = piece.OfManifest ? TakeManifest(bytes, total) : _partial!.Add(piece.Index, bytes);
        _failures = taken ? 0 : _failures + 1;
        return taken;
    }

    public void Fail(Piece piece)
    {
        _underWay.Remove(piece.Index);
        _failures++;
        if (piece.OfManifest)
            StartOver();
    }

    /// <summary>Finishes the snapshot and returns its verified last block; null if it is incomplete or from another chain.</summary>
    public Verified<Block>? Complete()
    {
        if (_partial is null || _partial.Missing.Any())
            return null;
        _partial.Complete();
        return store.Snapshots.LastBlockOf(Snapshot, limits, chain) is { } block ? MessageVerifier.VerifyRoot(certificate, block) : null;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _partial?.Dispose();
        _manifest.Dispose();
    }

    private bool TakeManifest(ReadOnlySpan<byte> bytes, int total)
    {
        // The first piece claims the manifest's length, which is bounded. Memory is allocated only for received bytes.
        if (_manifest.Length == 0)
            _total = total;
        if (bytes.IsEmpty || total != _total || total > SnapshotManifest.MaxEncodedBytes(limits) || _manifest.Length + bytes.Length > total)
            return Refuse();

        _manifest.Write(bytes);
        if (_manifest.Length < _total)
            return bytes.Length == limits.SnapshotChunkBytes || Refuse();
        if (SnapshotManifest.TryDecode(_manifest.GetBuffer().AsSpan(0, _total), limits) is not { } manifest || manifest.Digest != Snapshot
            || manifest.Height != Statement.Height || manifest.Block != Statement.Block)
        {
            return Refuse();
        }

        _partial = store.Snapshots.Fetch(manifest, certificate.Value);
        return true;
    }

    private bool Refuse()
    {
        StartOver();
        return false;
    }

    private void StartOver()
    {
        _source = null;
        _manifest.SetLength(0);
    }

    /// <summary>A piece of the manifest or of the contents.</summary>
    public sealed record Piece(bool OfManifest, int Index);
}
