using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Adds what is readable in an archive to a copy. Unlike an audit, it continues after damage, and reads all branches.</summary>
internal sealed class ArchiveScan(ChainCopy copy, Genesis genesis, WorkProgress progress)
{
    private readonly ArchiveProofs _decoder = new(genesis);

    // The commit proof after the last block. Later blocks make it redundant.
    private readonly List<(Block Block, Func<Block?> Reader)> _uncommitted = [];
    private QuorumCertificate? _certificate;
    private Block? _last;
    private long _blocks;

    public void Add(string archive)
    {
        var files = ArchiveFile.BranchesOf(archive).SelectMany(ArchiveFile.In).ToList();
        if (files.Count == 0)
        {
            // A wrong path is not damage: to continue without the copy would lose its commands.
            var problem = $"{archive} is neither an archive nor a data directory";
            throw EnclosedCopy.In(archive) is { } meant
                ? new StoreException($"{problem}: name the copies in it, such as {meant}, or leave it out") { IsLocal = true }
                : new StoreException(problem);
        }

        foreach (var file in files.TakeWhile(_ => !copy.IsHopeless))
            copy.Try(() => Add(file));
        AddCommitProof();
        copy.Archived = _last?.Height;
    }

    private void Add(ArchiveFile file)
    {
        // A node may just have created the file. Pipes and devices, whose reads may never end, have no length either.
        var info = new FileInfo(file.Path);
        if ((info.LinkTarget is null ? info : info.ResolveLinkTarget(returnFinalTarget: true)) is FileInfo { Exists: true, Length: 0 })
            return;
        copy.EndRun();
        foreach (var record in RecordsOf(file, start: null).TakeWhile(_ => !copy.IsHopeless))
        {
            var content = record.Content;
            if (record.Kind == RecordKind.Handover && HandoverCodec.TryDecode(content) is { } handover)
                copy.Add(handover);
            else if (record.Kind == RecordKind.Certificate && CertificateCodec.TryRead(ref content) is { } certificate)
                _certificate = certificate;
            else if (record.Kind == RecordKind.Block && _decoder.DecodeBlock(content) is { } block)
                AddCommitted(block, file, record.Offset);
            else if (record.Kind == RecordKind.UncommittedBlock && _decoder.DecodeBlock(content) is { } above)
                AddUncommitted(above, file, record.Offset);
            else if (record.Kind != RecordKind.Checkpoint)
                copy.Note($"{file.Path} is damaged or altered at byte {record.Offset}: a record is invalid");
        }
    }

    private void AddCommitted(Block block, ArchiveFile file, long offset)
    {
        if (block.Parent != _last?.Id)
        {
            AddCommitProof();
            if (block.Height != file.First)
                copy.Note($"{file.Path} is altered: block {block.Height.Number} does not continue the block before it");
        }

        _uncommitted.Clear();
        (_last, _certificate) = (block, null);
        copy.Add(block, () => BlocksOf(file, offset, RecordKind.Block));
        progress.Count("read", "archived blocks", ++_blocks);
    }

    private void AddUncommitted(Block block, ArchiveFile file, long offset)
    {
        // A node repeats the proof after a restart.
        if (_uncommitted.Exists(known => known.Block.Id == block.Id))
            return;
        if (_uncommitted.Count == 2 * ArchiveProofs.CommitDepth)
            _uncommitted.RemoveAt(0);
        _uncommitted.Add((block, () => BlocksOf(file, offset, RecordKind.UncommittedBlock).FirstOrDefault()));
    }

    private void AddCommitProof()
    {
        _uncommitted.ForEach(above => copy.AddAlone(above.Block, above.Reader));
        if (_certificate is { } certificate && (_uncommitted.Find(above => above.Block.Id == certificate.Block).Block ?? _last) is { } top)
            copy.Certificates.Add((top.Height, certificate));
    }

    private IEnumerable<Block?> BlocksOf(ArchiveFile file, long start, RecordKind kind) =>
        RecordsOf(file, start).Where(record => record.Kind == kind).Select(record => _decoder.DecodeBlock(record.Content));

    private IEnumerable<FileRecord> RecordsOf(ArchiveFile file, long? start)
    {
        using var stream = file.OpenToRead();
        var records = new RecordFile(stream, file.Path, ArchiveFile.FileType);
        records.CheckHeader(genesis.ChainId);
        foreach (var record in new IntactRecords(records, file.IsOpen, damage => copy.Note(damage.Message)).From(start ?? records.Start))
            yield return record;
    }
}
