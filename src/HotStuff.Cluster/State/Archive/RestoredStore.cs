using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>The marks that <c>hotstuff restore</c> leaves in a replica's data directory.</summary>
internal static class RestoredStore
{
    /// <summary>The subdirectory that exists while a restore is in progress.</summary>
    public const string Staging = "restoring";

    /// <summary>The file with the id of a restore. It exists until the salvage is written.</summary>
    public const string IdFile = "restore.id";

    /// <summary>Null unless the directory waits for a salvage.</summary>
    public static string? IdOf(string directory) =>
        Path.Combine(directory, IdFile) is var file && File.Exists(file) ? File.ReadAllText(file).Trim() : null;

    /// <summary>Throws if a restore into this data directory is not complete.</summary>
    public static void RequireFinished(string directory)
    {
        if (Directory.Exists(Path.Combine(directory, Staging)))
            throw new StoreException($"{directory} holds an unfinished restore: run hotstuff restore again");
        if (IdOf(directory) is { } id)
        {
            throw new StoreException(
                $"{directory} waits for the members' salvage, which must name the restore {id}: "
                + "give the approved file to hotstuff restore --salvage (docs/operate/restore.md)");
        }
    }
}
