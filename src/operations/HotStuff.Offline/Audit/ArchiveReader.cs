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
    private readonly HistoryProofs _decoder = new(genesis);
    private readonly Dictionary<string, List<Handover>> _handovers = new(StringComparer.Ordinal);
    private List<string> _directories = [.. archives.SelectMany(ArchiveFile.BranchesOf)];

    /// <summary>The height of the next block.</summary>
    public Height Next { get; private set; } = first;

    /// <exception cref="StoreException">A block is missing or unreadable.</exception>
    public IEnumerable<ArchivedRecord> ReadAll() => _directories.Exists(directory => ArchiveFile.In(directory).Count > 0)
        ? Read(_directories.Count - 1, end: null)
        : throw new StoreException($"{_directories[^1]} has no archive files");

    /// <summary>The unverified handovers that the keepers of the archives have followed, by epoch.</summary>
    public IEnumerable<Handover> Handovers(WorkProgress progress)
    {
        List<Handover> all = [];
        var searched = 0;
        foreach (var archive in archives)
        {
            var followed = new FollowedEpochs();
            foreach (var branch in ArchiveFile.BranchesOf(archive))
                (_handovers[branch] = [.. ArchiveFile.In(branch).SelectMany(HandoversIn)]).ForEach(one => followed.TryAdd(one));
            all.AddRange(followed.Handovers);
        }

        return all.OrderBy(handover => handover.End.Epoch);

        IEnumerable<Handover> HandoversIn(ArchiveFile file)
        {
            progress.Count("searched for epochs", "files", searched++);
            return file.IntactContents(RecordKind.Handover).Select(one => HandoverCodec.TryDecode(one)).OfType<Handover>();
        }
    }

    /// <summary>
    /// Gives priority to the directories that follow the history into a later epoch, because only their last one can have abandoned blocks.
    /// Call it after <see cref="Handovers"/>.
    /// </summary>
    public void OrderBy(ChainHistory history)
    {
        _directories = [.. _directories[..^1].OrderBy(LastEpochOf), _directories[^1]];

        Epoch LastEpochOf(string directory) =>
            _handovers.GetValueOrDefault(directory)?.Find(one => history.EndOf(one.End.Epoch) != one.End.Statement)?.End.Epoch
            ?? Enumerable.Reverse(ArchiveFile.In(directory))
                .Select(file => file.ReadIntact(genesis).Last).FirstOrDefault(last => last is not null)?.Epoch ?? Epoch.Genesis;
    }

    /// <summary>Reads up to, but excluding, the block at <paramref name="end"/>.</summary>
    private IEnumerable<ArchivedRecord> Read(int directory, Height? end)
    {
        var files = directory < 0 ? [] : ArchiveFile.In(_directories[directory]).FindAll(file => !(file.First >= end));
        // Files can overlap, and a later one can end sooner. So only those before the first needed one are skipped.
        foreach (var file in files.Skip(files.FindLastIndex(file => file.First <= Next && !file.IsOpen)))
        {
            using var stream = file.TryOpenToRead();
            var records = stream is null ? ReadMoved(file, directory, end) : Read(file, stream, end);
            foreach (var record in (file.First > Next ? Read(directory - 1, file.First) : []).Concat(records))
                yield return record;
        }

        if (!(Next < end))
            yield break;
        if (directory < 0)
            throw Missing(end!.Value);
        foreach (var record in Read(directory - 1, end))
            yield return record;
    }

    private StoreException Missing(Height found) => new(
        $"block {Next.Number} is missing: the archive continues with block {found.Number}. Also name a directory that has the missing "
        + $"blocks, or begin the audit with --backup and a backup of height {found.Number - 1} or later");

    /// <summary>Follows a file that has moved to cold storage since it was listed.</summary>
    private IEnumerable<ArchivedRecord> ReadMoved(ArchiveFile listed, int directory, Height? end)
    {
        var moved = _directories.Take(directory).SelectMany(ArchiveFile.In).LastOrDefault(file => file.First == listed.First) ?? listed;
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
