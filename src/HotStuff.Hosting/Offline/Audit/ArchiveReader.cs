using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>An unverified record of an archive. <paramref name="Block"/> is set for a committed block.</summary>
internal sealed record ArchivedRecord(RecordKind Kind, ReadOnlyMemory<byte> Content, Block? Block, string File);

/// <summary>
/// Reads the blocks of archives in order and without gaps, with the records between them. The last directory decides where the history
/// ends. Earlier directories supply only the blocks that later ones lack.
/// </summary>
internal sealed class ArchiveReader(IEnumerable<string> archives, Genesis genesis, Height first)
{
    private readonly ArchiveProofs _decoder = new(genesis);
    private readonly List<string> _directories = [.. archives.SelectMany(ArchiveFile.BranchesOf)];

    /// <summary>The height of the next block.</summary>
    public Height Next { get; private set; } = first;

    /// <summary>Whether some directories may have abandoned blocks, so that hashes must choose the one that fills a gap.</summary>
    public bool MayDiverge { get => field || _directories.Count > archives.Count(); set; }

    /// <exception cref="StoreException">A block is missing or unreadable.</exception>
    public IEnumerable<ArchivedRecord> ReadAll() => _directories.Exists(directory => ArchiveFile.In(directory).Count > 0)
        ? Read(_directories, end: null)
        : throw new StoreException($"{_directories[^1]} has no archive files");

    /// <summary>The unverified handovers that the keepers of the archives have followed, by epoch.</summary>
    public IEnumerable<Handover> Handovers(WorkProgress progress)
    {
        List<Handover> all = [];
        var searched = 0;
        foreach (var archive in archives)
        {
            var followed = new FollowedEpochs();
            foreach (var handover in ArchiveFile.BranchesOf(archive).SelectMany(ArchiveFile.In).SelectMany(HandoversIn))
                followed.TryAdd(handover);
            all.AddRange(followed.Handovers);
        }

        return all.OrderBy(handover => handover.End.Epoch);

        IEnumerable<Handover> HandoversIn(ArchiveFile file)
        {
            progress.Count("searched for epochs", "files", searched++);
            return file.IntactContents(RecordKind.Handover).Select(one => HandoverCodec.TryDecode(one)).OfType<Handover>();
        }
    }

    /// <summary>Reads up to, but excluding, the block at <paramref name="end"/>.</summary>
    private IEnumerable<ArchivedRecord> Read(List<string> directories, Height? end)
    {
        if (directories is not [.. var earlier, var last])
            throw Missing(end!.Value);
        var files = ArchiveFile.In(last).FindAll(file => !(file.First >= end));
        // Files can overlap, and a later one can end sooner. So only those before the first needed one are skipped.
        foreach (var file in files.Skip(files.FindLastIndex(file => file.First <= Next && !file.IsOpen)))
        {
            using var stream = file.TryOpenToRead();
            var records = stream is null ? ReadMoved(file, earlier, end) : Read(file, stream, end);
            foreach (var record in (file.First > Next ? Read(PreferParentOf(file, earlier), file.First) : []).Concat(records))
                yield return record;
        }

        if (!(Next < end))
            yield break;
        foreach (var record in Read(earlier, end))
            yield return record;
    }

    /// <summary>A directory has only one history. So one that has the block before a file has no abandoned block below it.</summary>
    private List<string> PreferParentOf(ArchiveFile file, List<string> directories)
    {
        if (!MayDiverge || directories.Count < 2 || BlocksIn(file).FirstOrDefault() is not { Parent: var parent })
            return directories;
        return [.. directories.OrderBy(HasParent)];

        bool HasParent(string directory) => ArchiveFile.In(directory).FindLast(one => one.First < file.First) is { } before
            && BlocksIn(before).Any(block => block?.Id == parent);

        IEnumerable<Block?> BlocksIn(ArchiveFile one) => one.IntactContents(RecordKind.Block).Select(_decoder.DecodeBlock);
    }

    private StoreException Missing(Height found) => new(
        $"block {Next.Number} is missing: the archive continues with block {found.Number}. Also name a directory that has the missing "
        + $"blocks, or begin the audit with --backup and a backup of height {found.Number - 1} or later");

    /// <summary>Follows a file that has moved to cold storage since it was listed.</summary>
    private IEnumerable<ArchivedRecord> ReadMoved(ArchiveFile listed, List<string> earlier, Height? end)
    {
        var moved = earlier.SelectMany(ArchiveFile.In).LastOrDefault(file => file.First == listed.First) ?? listed;
        using var stream = moved.TryOpenToRead()
            ?? throw new StoreException($"{listed.Path} was moved or deleted during the audit: also name the directory that has it now");
        foreach (var record in Read(moved, stream, end))
            yield return record;
    }

    private IEnumerable<ArchivedRecord> Read(ArchiveFile file, FileStream stream, Height? end)
    {
        var records = new RecordFile(stream, file.Path, ArchiveFile.FileType);
        // A replica that has just created the file has not written its header yet.
        if (file.IsOpen && stream.Length < records.Start)
            yield break;
        records.CheckHeader(genesis.ChainId);
        var height = file.First;
        for (var offset = records.Start; ReadRecord(file, records, offset, height) is var (record, block); offset = record.Next)
        {
            if (block?.Height >= end)
                yield break;
            var isNew = height >= Next;
            height = block?.Height.Next ?? height;
            if (!isNew)
                continue;
            Next = height;
            yield return new ArchivedRecord(record.Kind, record.Content, block, file.Path);
        }
    }

    /// <summary>Null at the end of the file.</summary>
    private (FileRecord, Block?)? ReadRecord(ArchiveFile file, RecordFile records, long offset, Height height)
    {
        try
        {
            switch (records.TryRead(offset))
            {
                case null:
                    return file.IsOpen ? null : throw records.Truncated();
                case { Kind: RecordKind.End } end:
                    return end.Next == records.Length ? null : throw records.Altered(offset, "there is data after the end");
                case { Kind: RecordKind.Block } record:
                    return _decoder.DecodeBlock(record.Content) is { } block && block.Height == height
                        ? (record, block)
                        : throw records.Altered(offset, "the block does not match its digest or its height");
                case { } record:
                    return (record, null);
            }
        }
        catch (StoreException problem)
        {
            throw new StoreException($"block {height.Number} cannot be read: {problem.Message}", problem);
        }
    }
}
