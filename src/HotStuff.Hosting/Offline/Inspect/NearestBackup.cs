using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Chooses the checkpoint from which a history is executed. Archives have only blocks, so it comes from a backup.</summary>
internal static class NearestBackup
{
    /// <summary>The backup with the latest checkpoint before a block; null if there is none. It reads no state beyond its start.</summary>
    /// <param name="folder">Its files <c>*.backup</c> and <c>*.backup.gz</c> are considered.</param>
    /// <param name="since">The first block that the history needs.</param>
    /// <param name="genesis">The chain.</param>
    /// <param name="progress">Shows the progress.</param>
    /// <param name="skipped">Receives the reason why a file is no valid backup of this chain.</param>
    public static string? In(string folder, BlockBound since, Genesis genesis, WorkProgress progress, Action<string> skipped)
    {
        (string? Path, Height Height) nearest = (null, Height.Genesis);
        foreach (var path in Directory.GetFiles(folder, "*.backup").Concat(Directory.GetFiles(folder, "*.backup.gz")))
        {
            try
            {
                if (CheckpointIn(path, genesis, progress) is { } block && since.IsAfter(block) && block.Height > nearest.Height)
                    nearest = (path, block.Height);
            }
            catch (StoreException problem)
            {
                skipped(problem.Message);
            }
        }

        return nearest.Path;
    }

    private static Block? CheckpointIn(string path, Genesis genesis, WorkProgress progress)
    {
        if (FileStatus.IsPipeOrDevice(path))
            return null;
        using var file = File.OpenRead(path);
        if (!CompressedBackup.Is(file))
            return CheckpointOf(file);
        using var scratch = ScratchDirectory.Create();
        using var spool = new NewFile(scratch.PathOf("start"));
        using var content = new CompressedBackup(file, path, spool);
        return CheckpointOf(content);

        // The backup may be older than the trusted epochs, because the archive connects it to them.
        Block? CheckpointOf(Stream backup) => new Backup(backup, path, genesis.Trusting([]), progress).Snapshot?.ReadRoot();
    }
}
