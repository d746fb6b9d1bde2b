namespace HotStuff.PrivateValues;

/// <summary>
/// The file in each directory of values that names its host, so that a copy of that host deletes nothing there. It has two lines: the
/// host's data directory, or its content root if it has no replica, and the host's directory of values.
/// </summary>
/// <param name="own">This host's directories.</param>
/// <param name="member">The member's id, or the name of one of its folders, which starts the same.</param>
internal sealed class DirectoryClaims(ValueDirectories own, string member)
{
    /// <summary>The directory of another host that has the same backup, if there is one.</summary>
    public string? RivalForBackup =>
        own.Backup is { } backup && Read(backup).Root is { } root && root != own.Root && Read(root).Root == root ? root : null;

    public string? HostOf(string directory) => Read(directory).Host;

    public bool IsAbandoned(string directory) =>
        HostOf(directory) is { } host && (host == own.Data || host == own.ContentRoot || !Directory.Exists(host));

    /// <summary>A backup whose volume is missing stays unclaimed, and so is never emptied.</summary>
    public void Claim(bool hasReplica)
    {
        foreach (var directory in own.InUse.Where(path => path == own.Root || (!own.IsBackupAway && RivalForBackup is null)))
        {
            PrivateFiles.CreateDirectory(Path.Combine(directory, own.Chain));
            NoteFile.Write(PathIn(directory), $"{(hasReplica ? own.Data : own.ContentRoot)}\n{own.Root}");
        }
    }

    public void Release(string directory) => File.Delete(PathIn(directory));

    private (string? Host, string? Root) Read(string directory) =>
        NoteFile.Read(PathIn(directory)).Split('\n') is [var host, var root] ? (host, root) : default;

    private string PathIn(string directory) => Path.Combine(directory, own.Chain, $"{member[..16]}.host");
}
