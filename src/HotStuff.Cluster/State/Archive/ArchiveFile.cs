using System.Globalization;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>A file of an archive, which is named after its first block (docs/operate/backup.md, "Keep an archive").</summary>
/// <param name="Path">The path.</param>
/// <param name="First">The height of its first block.</param>
/// <param name="IsOpen">Whether the replica still appends to it, so that its last record may be incomplete.</param>
internal sealed record ArchiveFile(string Path, Height First, bool IsOpen)
{
    public const string FileType = "archive";

    private const string Open = ".open";
    private const string Finished = ".blocks";
    private const string BranchPrefix = "branch-";

    public string FinishedPath => System.IO.Path.ChangeExtension(Path, Finished);

    public static ArchiveFile New(string directory, Height first) =>
        new(System.IO.Path.Combine(directory, first.Number.ToString("d12", CultureInfo.InvariantCulture) + Open), first, IsOpen: true);

    /// <summary>The files of one directory, by height. A mirror keeps both names of a file, and only the finished one counts.</summary>
    public static List<ArchiveFile> In(string directory) =>
    [
        // A listing can miss both names of a file that is renamed meanwhile, but two listings cannot.
        .. Directory.GetFiles(directory).Concat(Directory.GetFiles(directory)).Select(TryParse).OfType<ArchiveFile>()
            .OrderBy(file => (file.First, file.IsOpen)).DistinctBy(file => file.First),
    ];

    /// <summary>An archive's directory, then the subdirectories in which it continues after the chain has abandoned blocks.</summary>
    public static List<string> BranchesOf(string archive) => [archive, .. BranchNumbers(archive).Select(number => Branch(archive, number))];

    public static string Branch(string archive, int number) => System.IO.Path.Combine(archive, $"{BranchPrefix}{number}");

    public static string NextBranch(string archive) => Branch(archive, BranchNumbers(archive).LastOrDefault() + 1);

    /// <summary>Lets the replica append to the file and finish it, before or after this call.</summary>
    public FileStream OpenToRead() => TryOpenToRead() ?? throw new FileNotFoundException($"{Path} was moved or deleted", Path);

    /// <summary>Null if the file has left its directory since it was listed.</summary>
    public FileStream? TryOpenToRead() => TryOpen(Path) ?? TryOpen(FinishedPath);

    /// <summary>The unverified records of one kind before any damage.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> IntactContents(RecordKind kind)
    {
        using var stream = TryOpenToRead();
        if (stream is null)
            yield break;
        var records = new RecordFile(stream, Path, FileType);
        for (var offset = records.Start; TryReadIntact(records, offset) is { } record; offset = record.Next)
        {
            if (record.Kind == kind)
                yield return record.Content;
        }
    }

    /// <summary>The last block before any damage, and the offset after the last intact record.</summary>
    public (Block? Last, long End) ReadIntact(Genesis genesis)
    {
        using var stream = TryOpenToRead();
        if (stream is null)
            return (null, 0);
        var records = new RecordFile(stream, Path, FileType);
        var end = records.Start;
        if (IsOpen && HasTornHeader(stream, end))
            return (null, 0);
        if (stream.Length >= end)
            records.CheckHeader(genesis.ChainId);
        ReadOnlyMemory<byte> lastBlock = default;
        for (; TryReadIntact(records, end) is { } record; end = record.Next)
            lastBlock = record.Kind == RecordKind.Block ? record.Content : lastBlock;
        return lastBlock.IsEmpty
            ? (null, end)
            : (new ArchiveProofs(genesis).DecodeBlock(lastBlock) ?? throw records.Altered(end, "its last block is malformed"), end);
    }

    /// <summary>A power loss before the first fsync can keep a file's length, with zeros in place of its content.</summary>
    private static bool HasTornHeader(FileStream stream, long headerBytes)
    {
        if (stream.Length < headerBytes)
            return false;
        stream.Position = headerBytes - 1;
        int next;
        while ((next = stream.ReadByte()) == 0)
            continue;
        return next < 0;
    }

    /// <summary>A crash can leave any bytes after the last fsync. The store still has the blocks that were written since.</summary>
    public static FileRecord? TryReadIntact(RecordFile records, long offset)
    {
        try
        {
            return records.TryRead(offset) is { Kind: >= RecordKind.Handover and < RecordKind.End } record ? record : null;
        }
        catch (StoreException)
        {
            return null;
        }
    }

    private static FileStream? TryOpen(string path)
    {
        try
        {
            return new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, 64 * 1024);
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    // Numbers may be missing, because a whole branch can move to cold storage.
    private static IEnumerable<int> BranchNumbers(string archive) =>
        from path in Directory.Exists(archive) ? Directory.GetDirectories(archive, BranchPrefix + "*") : []
        let digits = System.IO.Path.GetFileName(path)[BranchPrefix.Length..]
        let number = int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var parsed) ? parsed : 0
        where number > 0 && Directory.Exists(Branch(archive, number))
        orderby number
        select number;

    public static ArchiveFile? TryParse(string path) => System.IO.Path.GetExtension(path) is (Open or Finished) and var extension
        && long.TryParse(System.IO.Path.GetFileNameWithoutExtension(path), NumberStyles.None, CultureInfo.InvariantCulture, out var first)
            ? new ArchiveFile(path, new Height(first), extension == Open)
            : null;
}
