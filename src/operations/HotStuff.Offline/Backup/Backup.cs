using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>
/// Reads an untrusted backup file (docs/internals/state-storage.md). The constructor verifies the epochs, the certificates and the
/// blocks. The state is verified while it is read. All failures are <see cref="StoreException"/>s.
/// </summary>
internal sealed class Backup
{
    public const string FileType = "backup";

    private readonly RecordFile _file;
    private readonly HistoryProofs _proofs;

    // Newest first, as in the file.
    private readonly List<(long Offset, BlockId Id)> _blocks = [];
    private readonly CheckpointClaim? _claim;
    private FileRecord _next;

    public Backup(Stream stream, string name, Genesis genesis)
    {
        _file = new RecordFile(stream, name, FileType);
        _proofs = new HistoryProofs(genesis);
        _file.CheckHeader(genesis.ChainId);
        _next = _file.Read(_file.Start);
        while (_next.Kind == RecordKind.Handover)
            Take(RecordKind.Handover, _proofs.Follow, $"the proof of the end of epoch {Epochs.Latest.Epoch.Number}");
        SnapshotManifest? manifest = null;
        if (_next.Kind == RecordKind.Checkpoint)
        {
            _claim = Take(RecordKind.Checkpoint, _proofs.VerifyCheckpoint, "the checkpoint's certificate");
            manifest = Take(RecordKind.Manifest, encoded => ManifestOf(_claim.Statement, encoded), "the snapshot's manifest");
        }

        Certificate = Take(RecordKind.Certificate, _proofs.VerifyCertificate, "the last block's certificate");
        if (Certificate.Statement.Epoch != Epochs.Latest.Epoch)
            throw _file.Altered(_next.Offset, "the last block is not of the latest epoch");
        var committed = ReadBlocks(_claim?.Statement.Block ?? Block.Genesis(genesis.ChainId).Id);
        Checkpoint = _claim is null ? null : CheckpointClaim.Confirmed.WithoutWitnesses(_claim)?.Certificate
            ?? throw _file.Altered(_next.Offset, "the blocks do not lead from the checkpoint to the end of its epoch");
        Snapshot = manifest is null ? null : new BackupSnapshot(_file, _next.Offset, manifest, genesis.ChainId, _proofs.Epochs);
        Committed = committed ?? Snapshot?.ReadRoot() ?? Block.Genesis(genesis.ChainId);
        Head = Enumerable.Range(0, _blocks.Count).Select(ReadBlock).TakeWhile(block => block.Height > Committed.Height)
            .FirstOrDefault(block => !block.IsEmpty) ?? Committed;
        if (WhyNotIn(EpochChain.TrustedBy(genesis)) is { } problem)
            throw new StoreException($"{name} does not fit the epochs in the genesis file: {problem}");
    }

    public EpochChain Epochs => _proofs.Epochs.Chain;

    /// <summary>Null if the chain had no checkpoint yet. The blocks then begin at height 1.</summary>
    public CheckpointCertificate? Checkpoint { get; }

    public BackupSnapshot? Snapshot { get; }

    /// <summary>The QC of the last block.</summary>
    public QuorumCertificate Certificate { get; }

    /// <summary>The newest block that is proven to be committed. The later ones are only certified.</summary>
    public Block Committed { get; }

    /// <summary>
    /// The last block whose commands a restore of the whole chain keeps. It may be only certified, although it was acknowledged: replicas
    /// forget the certificate of an idle chain's last commit when they restart.
    /// </summary>
    public Block Head { get; }

    public long Length => _file.Length;

    /// <summary>Whether only retired keys certify the state, so that the backup's source must be trusted.</summary>
    public bool HasUnconfirmedState => _claim is { NeedsWitnesses: true };

    /// <summary>Why the backup is not known to be of the history that these epochs have; null if it is.</summary>
    public string? WhyNotIn(EpochChain known)
    {
        if (Epochs.Merge(known.Since(Epoch.Genesis), out var conflict) is not { History: var history } merged)
            return conflict;
        var height = new Height((Checkpoint?.Height.Number ?? 0) + _blocks.Count);
        return history.WhyNotHead(Epochs.Latest.Epoch, height, Certificate.Block)
            ?? (merged != Epochs && Checkpoint is { Statement.Epoch: var epoch } && history.HasRetiredKeys(epoch)
                ? $"the keys of epoch {epoch.Number} are retired, so their signatures do not prove the state"
                : null);
    }

    /// <summary>Whether a block ends the latest epoch. Replicas may then have signed in an epoch that the backup does not know.</summary>
    public static bool IsClosing(Block block, EpochChain epochs) => block.Epoch == epochs.Latest.Epoch && EpochChange.In(block) is not null;

    public static SnapshotManifest? ManifestOf(CheckpointStatement checkpoint, ReadOnlyMemory<byte> encoded) =>
        Digest.Of(encoded.Span) == checkpoint.Snapshot ? SnapshotManifest.TryDecode(encoded.Span) : null;

    /// <summary>The blocks after the checkpoint, oldest first.</summary>
    public IEnumerable<Block> ReadBlocks() => Enumerable.Range(0, _blocks.Count).Reverse().Select(ReadBlock);

    /// <summary>Returns the chunks of the snapshot, and then its pages. The whole file is verified once the enumeration ends.</summary>
    public IEnumerable<FileRecord> ReadState()
    {
        var offset = _next.Offset;
        foreach (var chunk in Snapshot?.ReadChunks() ?? [])
        {
            yield return chunk;
            offset = chunk.Next;
        }

        foreach (var pages in Snapshot?.IsPaged() == true ? Snapshot.ReadPages(offset) : [])
        {
            yield return pages;
            offset = pages.Next;
        }

        if (_file.Read(offset, RecordKind.End) is var end && (!end.Content.IsEmpty || end.Next != _file.Length))
            throw _file.Altered(offset, "there is data after the end");
    }

    /// <summary>Follows the parent hashes down to <paramref name="root"/>, and returns the newest committed block.</summary>
    private Block? ReadBlocks(BlockId root)
    {
        Block? committed = null;
        List<(Block Block, QuorumCertificate Certificate)> oldest = [];
        for (var certificate = Certificate; certificate.Block != root;)
        {
            var (offset, id) = (_next.Offset, certificate.Block);
            var block = Take(RecordKind.Block, encoded => BlockOf(id, encoded), $"block {id}");
            if (IsClosing(block, Epochs))
                throw _file.Altered(offset, $"the proof of the end of epoch {block.Epoch.Number} is missing");
            _blocks.Add((offset, id));
            _claim?.Take(block);
            oldest = [(block, certificate), .. oldest.Take(HistoryProofs.CommitDepth - 1)];
            if (committed is null && (block.IsOpening || Enumerable.Range(1, oldest.Count).Any(CommitsOldest)))
                committed = block;
            certificate = block.Justify;
        }

        return committed;

        bool CommitsOldest(int count) =>
            HistoryProofs.CommittedBy(oldest[count - 1].Certificate, oldest.Take(count).Select(entry => entry.Block), Epochs) is not null;
    }

    private Block ReadBlock(int index) => BlockOf(_blocks[index].Id, _file.Read(_blocks[index].Offset).Content)
        ?? throw _file.Altered(_blocks[index].Offset, "a block changed while it was read");

    private Block? BlockOf(BlockId id, ReadOnlyMemory<byte> encoded) =>
        _proofs.DecodeBlock(encoded) is { } block && block.Id == id ? block : null;

    private T Take<T>(RecordKind kind, Func<ReadOnlyMemory<byte>, T?> verify, string what)
        where T : class
    {
        var value = (_next.Kind == kind ? verify(_next.Content) : null)
            ?? throw _file.Altered(_next.Offset, $"{what} is missing or invalid");
        _next = _file.Read(_next.Next);
        return value;
    }
}
