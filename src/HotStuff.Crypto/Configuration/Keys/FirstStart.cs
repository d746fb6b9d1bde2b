using System.Globalization;
using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>
/// The mark that a replica has never run, so that its empty disk has lost nothing. It is made with the replica's first keys, travels with
/// them, and can be taken once (docs/internals/recovery-and-epochs.md, "A start without data").
/// </summary>
/// <remarks>The mark is in memory until the keys are saved, and then a file in their folder. Files get copied, so it expires.</remarks>
internal sealed class FirstStart(ReplicaId replica)
{
    private const int MaxFileBytes = 1024;

    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    private readonly Lock _gate = new();
    private bool _isInMemory;
    private string? _path;

    // What the taken file said. Moving a mark does not renew it.
    private DateTimeOffset? _made;

    public static FirstStart New(ReplicaId replica) => new(replica) { _isInMemory = true };

    /// <summary>The mark that may be in the folder of this file.</summary>
    public static FirstStart Beside(string file, ReplicaId replica) => new(replica) { _path = PathBeside(file, replica) };

    public static string FileNameOf(ReplicaId replica) => $"replica-{replica.Index}.key.first-start";

    public static string PathBeside(string file, ReplicaId replica) =>
        Path.Combine(Path.GetDirectoryName(Path.GetFullPath(file))!, FileNameOf(replica));

    /// <exception cref="ConfigurationProblemException">The folder is unwritable.</exception>
    public static void Write(string path, DateTimeOffset? made = null) =>
        ConfigurationFile.ReplaceOwn(path, Encoding.UTF8.GetBytes($"{made ?? HostRuntime.Default.Time.GetUtcNow():O}\n"));

    /// <summary>Consumes the mark; false if there is none. A file that cannot be deleted does not count, or it would count again.</summary>
    public bool Take()
    {
        lock (_gate)
        {
            var found = _isInMemory || (_path is not null && TryDelete(_path));
            _isInMemory = false;
            return found;
        }
    }

    /// <summary>Moves the mark, if there is one, into the folder of this file.</summary>
    /// <exception cref="ConfigurationProblemException">The folder is unwritable.</exception>
    public void MoveBeside(string file)
    {
        lock (_gate)
        {
            if (Take())
                Write(_path = PathBeside(file, replica), _made);
        }
    }

    private bool TryDelete(string path)
    {
        try
        {
            if (!File.Exists(path))
                return false;
            var text = ConfigurationFile.ReadText(path, MaxFileBytes).Trim();
            File.Delete(path);
            DurableFile.FlushDirectory(Path.GetDirectoryName(path)!);
            _made = DateTimeOffset.TryParseExact(text, "O", CultureInfo.InvariantCulture, DateTimeStyles.None, out var made) ? made : null;
            return (HostRuntime.Default.Time.GetUtcNow() - _made)?.Duration() < Lifetime;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ConfigurationProblemException)
        {
            return false;
        }
    }
}
