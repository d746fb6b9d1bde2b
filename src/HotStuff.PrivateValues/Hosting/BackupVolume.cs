namespace HotStuff.PrivateValues;

/// <summary>Decides whether a host may use its backup directory. Thread-safe.</summary>
internal sealed class BackupVolume(ValueDirectories directories, string volume)
{
    private readonly Lock _lock = new();
    private bool _isPrepared;

    public DiskFiles Files { get; } = new(Path.Combine(volume, directories.Chain));

    /// <exception cref="IOException">The volume is not mounted, or another host has the folder's copy.</exception>
    public void Prepare(string folder)
    {
        if (directories.IsBackupAway)
        {
            throw new DirectoryNotFoundException(
                $"the backup {Path.Combine(volume, directories.Chain)} is missing: mount its volume, or create the directory on a new one");
        }

        lock (_lock)
        {
            if (_isPrepared)
                return;
            if (new DirectoryClaims(directories, folder).RivalForBackup is { } rival)
                throw new IOException($"{volume} is the backup of {rival}: choose another, or delete that directory if it is out of use");
            Files.Prepare();
            NoteFile.Write(directories.BackupNote, volume);
            _isPrepared = true;
        }
    }
}
