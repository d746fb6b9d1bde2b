using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Chooses the checkpoint from which a history is executed. Archives have only blocks, so it comes from a backup.</summary>
internal static class NearestBackup
{
    /// <summary>
    /// The backup with the latest checkpoint before a block, of those that the archives continue; null if there is none. It reads no state
    /// beyond its start.
    /// </summary>
    /// <param name="folder">Its files <c>*.backup</c> and <c>*.backup.gz</c> are considered.</param>
    /// <param name="since">The first block that the history needs.</param>
    /// <param name="archives">The archives that have the later blocks.</param>
    /// <param name="genesis">The chain.</param>
    /// <param name="progress">Shows the progress.</param>
    /// <param name="skipped">Receives the reason why a file cannot be used.</param>
    public static string? In(
        string folder, BlockBound since, IReadOnlyList<string> archives, Genesis genesis, WorkProgress progress, Action<string> skipped)
    {
        var files = Directory.GetFiles(folder, "*.backup").Concat(Directory.GetFiles(folder, "*.backup.gz"));
        return files.Select(path => Try(path, () => Read(path, genesis, progress))).OfType<Candidate>()
            .Where(one => since.IsAfter(one.Checkpoint))
            .OrderByDescending(one => one.Checkpoint.Height)
            .Select(one => Try(one.Path, () => RequireContinued(one, archives, genesis)))
            .FirstOrDefault(one => one is not null)?.Path;

        Candidate? Try(string path, Func<Candidate?> read)
        {
            try
            {
                return read();
            }
            catch (Exception problem) when (problem is StoreException || FileErrors.Is(problem))
            {
                skipped(problem.Message.Contains(path, StringComparison.Ordinal) ? problem.Message : $"{path}: {problem.Message}");
                return null;
            }
        }
    }

    /// <summary>A folder keeps the backups of a history that a restore has given up, and a backup can be newer than an archive.</summary>
    private static Candidate RequireContinued(Candidate backup, IReadOnlyList<string> archives, Genesis genesis) =>
        new ArchiveReader(archives, genesis, backup.Last.Height.Next).ReadAll().FirstOrDefault(record => record.Block is not null) switch
        {
            null => throw new StoreException("the archive has no later block"),
            { Block.Parent: var parent } when parent != backup.Last.Id =>
                throw new StoreException("the archive continues another history, as it does after a restore"),
            _ => backup,
        };

    private static Candidate? Read(string path, Genesis genesis, WorkProgress progress)
    {
        if (FileStatus.IsPipeOrDevice(path))
            return null;
        using var file = File.OpenRead(path);
        if (!CompressedBackup.Is(file))
            return CandidateIn(file);
        using var scratch = ScratchDirectory.Create();
        using var spool = new NewFile(scratch.PathOf("start"));
        using var content = new CompressedBackup(file, path, spool);
        return CandidateIn(content);

        Candidate? CandidateIn(Stream stream)
        {
            // The backup may be older than the trusted epochs, because the archive connects it to them.
            var backup = new Backup(stream, path, genesis.Trusting([]), progress);
            return backup.Snapshot?.ReadRoot() is { } checkpoint ? new Candidate(path, checkpoint, backup.Committed) : null;
        }
    }

    private sealed record Candidate(string Path, Block Checkpoint, Block Last);
}
