using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Parses and verifies the records of an untrusted <see cref="Backup"/>.</summary>
internal sealed class BackupReader : IChecksumSource
{
    private readonly RecordFile _file;
    private readonly string _name;
    private readonly ArchiveProofs _proofs;
    private readonly CheckpointClaim? _claim;

    // The offsets of the pages of checksums, by their numbers.
    private readonly Dictionary<long, long> _checksums = [];
    private FileRecord _next;

    public BackupReader(Stream stream, string name, Genesis genesis, WorkProgress progress)
    {
        _file = new RecordFile(stream, name, Backup.FileType) { LatestVersion = Backup.RevocationsVersion };
        (_name, _proofs) = (name, new ArchiveProofs(genesis));
        _file.CheckHeader(genesis.ChainId);
        _next = _file.Read(_file.Start);
        while (_next.Kind == RecordKind.Handover)
            Take(RecordKind.Handover, _proofs.Follow, $"the proof of the end of epoch {Epochs.Latest.Epoch.Number}");
        SnapshotManifest? manifest = null;
        if (_next.Kind == RecordKind.Checkpoint)
        {
            _claim = Take(RecordKind.Checkpoint, _proofs.VerifyCheckpoint, "the checkpoint's certificate");
            manifest = Take(RecordKind.Manifest, encoded => Backup.ManifestOf(_claim.Statement, encoded), "the snapshot's manifest");
        }

        Certificate = Take(RecordKind.Certificate, _proofs.VerifyCertificate, "the last block's certificate");
        if (Certificate.Statement.Epoch != Epochs.Latest.Epoch)
            throw _file.Altered(_next.Offset, "the last block is not of the latest epoch");
        var root = _claim?.Statement.Block ?? Block.Genesis(genesis.ChainId).Id;
        for (var id = Certificate.Block; id != root; id = Runs[^1].Parent)
        {
            Runs.Add(TakeRun(id, root));
            progress.Bytes("verified", _next.Offset, Length == CompressedBackup.UnknownLength ? null : Length);
        }

        while (_next.Kind == RecordKind.Checksums)
            TakeChecksums();
        if (_next.Kind == RecordKind.LostRevocations)
            (LostRevocations, _next) = (Math.Max(0, new CanonicalReader(_next.Content.Span).Int32()), _file.Read(_next.Next));
        if (_claim is null)
            return;
        var confirmed = CheckpointClaim.Confirmed.WithoutWitnesses(_claim)
            ?? throw _file.Altered(_next.Offset, "the blocks do not lead from the checkpoint to the end of its epoch");
        Snapshot = new BackupSnapshot(_file, _next.Offset, confirmed.Certificate, manifest!, _proofs.Epochs);
    }

    public EpochChain Epochs => _proofs.Epochs.Chain;

    public BackupSnapshot? Snapshot { get; }

    public QuorumCertificate Certificate { get; }

    /// <summary>Newest first, as in the file.</summary>
    public List<BlockRun> Runs { get; } = [];

    /// <inheritdoc cref="Backup.LostRevocations"/>
    public int LostRevocations { get; }

    public long Length => _file.Length;

    /// <summary>Returns the records of the state, and checks the end of the file.</summary>
    public IEnumerable<FileRecord> ReadRest()
    {
        var offset = _next.Offset;
        foreach (var record in Snapshot?.ReadAll() ?? [])
        {
            yield return record;
            offset = record.Next;
        }

        if (_file.Read(offset, RecordKind.End) is var end && (!end.Content.IsEmpty || end.Next != _file.Length))
            throw _file.Altered(offset, "there is data after the end");
    }

    public ChecksumPage Read(long number) => _checksums.TryGetValue(number, out var offset)
        ? new ChecksumPage(number, _file.Read(offset, RecordKind.Checksums).Content.Span[sizeof(long)..])
        : new ChecksumPage(number);

    /// <summary>A file cannot have more pages than its blocks need.</summary>
    private void TakeChecksums()
    {
        var reader = new CanonicalReader(_next.Content.Span);
        var number = reader.Int64();
        if (reader.Failed || reader.Remaining > ChecksumPage.Bytes || Runs is not [var newest, ..]
            || number < ChecksumPage.NumberOf(Runs[^1].Low) || number > ChecksumPage.NumberOf(newest.High)
            || !_checksums.TryAdd(number, _next.Offset))
        {
            throw _file.Altered(_next.Offset, "a page of checksums is invalid");
        }

        _next = _file.Read(_next.Next);
    }

    /// <summary>Follows the parent hashes until the run is full, or reaches <paramref name="root"/>.</summary>
    private BlockRun TakeRun(BlockId id, BlockId root)
    {
        var start = _next.Offset;
        var top = TakeBlock(id, child: null);
        var low = top;
        for (var count = 1; low.Parent != root && count < BlockRun.MaxBlocks && _next.Offset - start < BlockRun.MaxBytes; count++)
            low = TakeBlock(low.Parent, low);
        var end = _next.Offset;
        return BlockRun.Of(_name, low, () => ReadBlocks(start, end).Reverse()).UpTo(top);
    }

    private Block TakeBlock(BlockId id, Block? child)
    {
        var offset = _next.Offset;
        var block = Take(RecordKind.Block, _proofs.DecodeBlock, $"block {id}");
        if (block.Id != id || (child is not null && block.Height.Next != child.Height))
            throw _file.Altered(offset, $"block {id} is missing or invalid");
        if (Backup.IsClosing(block, Epochs))
            throw _file.Altered(offset, $"the proof of the end of epoch {block.Epoch.Number} is missing");
        _claim?.Take(block);
        return block;
    }

    private IEnumerable<Block?> ReadBlocks(long offset, long end)
    {
        while (offset < end)
        {
            var record = _file.Read(offset);
            yield return _proofs.DecodeBlock(record.Content);
            offset = record.Next;
        }
    }

    private T Take<T>(RecordKind kind, Func<ReadOnlyMemory<byte>, T?> verify, string what)
        where T : class
    {
        var value = (_next.Kind == kind ? verify(_next.Content) : null)
            ?? throw _file.Altered(_next.Offset, $"{what} is missing or invalid");
        _next = _file.Read(_next.Next);
        return value;
    }
}
