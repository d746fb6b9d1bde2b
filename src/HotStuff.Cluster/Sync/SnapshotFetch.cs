using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.States;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Downloads a snapshot that replaces pruned blocks, on the sync actor's thread. The manifest comes from one peer. The contents come from
/// several, and each piece is checked by its digest. Pieces are stored, so the download resumes after a restart. If the contents
/// are an index of pages, the entries follow (<see cref="PageFetch"/>).
/// </summary>
internal sealed class SnapshotFetch(
    Verified<CheckpointCertificate> certificate, ReplicaId namedBy, SyncActor.Setup setup, ProtocolLimits limits) : IDisposable
{
    // Consecutive failures before giving up. The protocol retries.
    private const int MostFailures = 16;

    private readonly MemoryStream _manifest = new();
    private readonly SortedSet<int> _underWay = [];
    private readonly Dictionary<PageGroup, PeerLink> _groupPeers = [];
    private readonly HashSet<PageGroup> _groupsUnderWay = [];
    private readonly HashSet<ReplicaId> _lacking = [];
    private bool _isScarce;
    private IPartialSnapshot? _partial;
    private PageFetch? _pages;
    private Verified<Block>? _root;
    private PeerLink? _source;
    private int _total;
    private int _failures;

    /// <summary>The peer that offered the checkpoint.</summary>
    public ReplicaId NamedBy => namedBy;

    public Height Height => certificate.Value.Height;

    /// <summary>The digest of its manifest.</summary>
    public Digest Snapshot => certificate.Value.Statement.Snapshot;

    public bool IsHopeless => _failures >= MostFailures || _isScarce;

    public bool IsIdle => _underWay.Count + _groupsUnderWay.Count == 0;

    /// <summary>Whether the next pages are on this replica's disk, so <see cref="Advance"/> goes on without an answer.</summary>
    public bool IsCopying => _pages is { IsComplete: false } && !_pages.Missing.Any();

    /// <summary>Whether the index is here, and the entries are being fetched.</summary>
    public bool FetchesPages => _pages is not null;

    /// <summary>Bytes of pages that no peer had to send.</summary>
    public long CopiedBytes => _pages?.CopiedBytes ?? 0;

    private CheckpointStatement Statement => certificate.Value.Statement;

    /// <summary>The next piece to request and its peer, with at most <paramref name="most"/> in flight.</summary>
    public (PeerLink Peer, Piece Piece)? Next(PeerLink best, int most)
    {
        if (IsHopeless || _underWay.Count + _groupsUnderWay.Count >= most)
            return null;
        if (_pages is not null)
        {
            if (_pages.Missing.FirstOrDefault(_groupsUnderWay.Add) is not { } group)
                return null;
            // The pieces of a long page cannot be verified singly either.
            return (_groupPeers[group] = group.IsBegun ? _groupPeers[group] : best, new Piece(false, 0, group));
        }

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
        End(piece);
        var taken = piece.Pages?.Take(bytes) ?? (piece.OfManifest ? TakeManifest(bytes, total) : _partial!.Add(piece.Index, bytes));
        if (piece.Pages is { IsBegun: false } or { IsComplete: true })
            _groupPeers.Remove(piece.Pages);
        _failures = taken ? 0 : _failures + 1;
        return taken;
    }

    /// <summary>Once f+1 peers lack the snapshot, its only source may be a liar, which would set the pace.</summary>
    public void NoteLacking(ReplicaId peer, int peers)
    {
        _lacking.Add(peer);
        _isScarce = _lacking.Count > (peers + 1) / 3;
    }

    public void Fail(Piece piece)
    {
        End(piece);
        _failures++;
        piece.Pages?.StartOver();
        if (piece.OfManifest)
            StartOver();
    }

    /// <summary>Stores the pieces so far. Returns the verified last block once complete; never for a snapshot of another chain.</summary>
    public Verified<Block>? Advance()
    {
        if (_partial is null || _partial.Missing.Any())
            return null;
        if (_pages is null)
        {
            var manifest = _partial.Complete().Manifest;
            _root = setup.Store.Snapshots.LastBlockOf(Snapshot, limits, setup.Chain) is { } block
                ? MessageVerifier.VerifyRoot(certificate, block)
                : null;
            if (_root is null || setup.Checkpoints?.IsPaged(manifest) != true)
                return _root;
            _pages = setup.Checkpoints.Fetch(manifest);
        }

        try
        {
            _pages.Advance();
        }
        catch (InvalidDataException)
        {
            // The index was damaged or pruned meanwhile.
            _failures = MostFailures;
        }

        return _pages.IsComplete ? _root : null;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _pages?.Dispose();
        _partial?.Dispose();
        _manifest.Dispose();
    }

    private void End(Piece piece) => _ = piece.Pages is { } group ? _groupsUnderWay.Remove(group) : _underWay.Remove(piece.Index);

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

        _partial = setup.Store.Snapshots.Fetch(manifest, certificate.Value);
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

    /// <summary>A piece of the manifest, of the contents, or of the entries.</summary>
    public sealed record Piece(bool OfManifest, int Index, PageGroup? Pages = null);
}
