using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>
/// The mark that a replica has never run, so that its empty disk has lost nothing. It is made with the replica's first keys, travels with
/// them, and can be taken once (docs/internals/recovery-and-epochs.md, "A start without data").
/// </summary>
/// <remarks>The mark is in memory until the keys are saved, and then a file in their folder. It is never in two places.</remarks>
internal sealed class FirstStart(ChainId chain, ReplicaId replica)
{
    private const int MaxFileBytes = 1024;

    private readonly Lock _gate = new();
    private bool _isInMemory;
    private string? _folder;

    public static FirstStart New(ChainId chain, ReplicaId replica) => new(chain, replica) { _isInMemory = true };

    /// <summary>The mark that may be in the folder of this file.</summary>
    public static FirstStart Beside(string file, ChainId chain, ReplicaId replica) => new(chain, replica) { _folder = FolderOf(file) };

    public static string FileNameOf(ReplicaId replica) => $"replica-{replica.Index}.key.first-start";

    /// <summary>Consumes the mark; false if there is none. A file that cannot be deleted does not count, or it would count again.</summary>
    public bool Take()
    {
        lock (_gate)
        {
            var found = _isInMemory || (_folder is not null && TryDeleteIn(_folder));
            _isInMemory = false;
            return found;
        }
    }

    /// <summary>Writes a mark that was taken into the folder of this file.</summary>
    /// <exception cref="ConfigurationProblemException">The folder is unwritable.</exception>
    public void PutBeside(string file)
    {
        lock (_gate)
        {
            _folder = FolderOf(file);
            ConfigurationFile.ReplaceOwn(Path.Combine(_folder, FileNameOf(replica)), Encoding.UTF8.GetBytes($"{chain.Hash}\n"));
        }
    }

    private static string FolderOf(string file) => Path.GetDirectoryName(Path.GetFullPath(file))!;

    private bool TryDeleteIn(string folder)
    {
        var path = Path.Combine(folder, FileNameOf(replica));
        try
        {
            // Another chain may have used the folder.
            if (!File.Exists(path) || ConfigurationFile.ReadText(path, MaxFileBytes).Trim() != $"{chain.Hash}")
                return false;
            File.Delete(path);
            DurableFile.FlushDirectory(folder);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ConfigurationProblemException)
        {
            return false;
        }
    }
}
