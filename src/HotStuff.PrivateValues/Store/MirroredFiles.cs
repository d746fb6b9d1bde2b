namespace HotStuff.PrivateValues;

/// <summary>
/// Repeats each change in a backup directory, so that erasures reach the backup too. A failure there stops nothing, and
/// <see cref="Equalize"/> makes up for it later.
/// </summary>
/// <param name="own">The files that are used.</param>
/// <param name="backup">Their copy.</param>
/// <param name="volume">A directory that must exist before the copy is used. It is missing while its volume is not mounted.</param>
internal sealed class MirroredFiles(DiskFiles own, DiskFiles backup, string volume) : IValueFiles
{
    // File systems store times with different precision.
    private static readonly TimeSpan SameTime = TimeSpan.FromSeconds(2);

    private readonly Lock _preparing = new();
    private bool _isPrepared;

    /// <summary>Called with the folder whose copy has missed a change.</summary>
    public Action<string>? Missed { get; set; }

    /// <summary>Returns the directory of another host that has a folder's copy, which this host must then leave alone.</summary>
    public Func<string, string?>? FindRival { get; init; }

    public IValueFiles OpenBackup(string folder)
    {
        Prepare(folder);
        return backup;
    }

    public IEnumerable<string> Folders() => own.Folders();

    public IEnumerable<string> List(string folder) => own.List(folder);

    public Stream? Open(string folder, string name) => own.Open(folder, name);

    public DateTimeOffset WrittenAt(string folder, string name) => own.WrittenAt(folder, name);

    public IDraft CreateDraft() => new Draft(this, own.CreateDraft());

    public long AppendIds(string folder, string name, byte[] ids)
    {
        // After the loss of the own directory, the earlier ids must not be overwritten by a new file.
        Try(folder, () => ImportIfMissing(folder, name));
        var length = own.AppendIds(folder, name, ids);
        Try(folder, () => backup.AppendIds(folder, name, ids));
        return length;
    }

    public void Delete(string folder, string name)
    {
        own.Delete(folder, name);
        Try(folder, () => backup.Delete(folder, name));
    }

    public void Flush(string folder)
    {
        own.Flush(folder);
        Try(folder, () => backup.Flush(folder));
    }

    /// <summary>The files that only one side has, or that differ.</summary>
    public IEnumerable<string> Unequal(string folder)
    {
        Prepare(folder);
        return backup.List(folder).Where(name => !File.Exists(own.PathOf(folder, name)))
            .Concat(own.List(folder).Where(name => Differs(folder, name)));
    }

    /// <summary>A file that only the backup has is taken from there. The caller has deleted its erased values.</summary>
    public void Equalize(string folder, string name)
    {
        ImportIfMissing(folder, name);
        if (Differs(folder, name))
            Copy(own, backup, folder, name);
    }

    /// <summary>Replaces a missing or damaged file with its copy, if there is one.</summary>
    public void Import(string folder, string name) => Try(folder, () => Copy(backup, own, folder, name));

    private static void Copy(DiskFiles from, DiskFiles to, string folder, string name)
    {
        using var source = from.Open(folder, name);
        if (source is null)
            return;
        using var draft = to.CreateDraft();
        source.CopyTo(draft.Stream, Commitment.ChunkBytes);
        draft.Commit(folder, name);
        File.SetLastWriteTimeUtc(to.PathOf(folder, name), from.WrittenAt(folder, name).UtcDateTime);
    }

    private void ImportIfMissing(string folder, string name)
    {
        if (!File.Exists(own.PathOf(folder, name)))
            Copy(backup, own, folder, name);
    }

    private bool Differs(string folder, string name)
    {
        var (file, copy) = (new FileInfo(own.PathOf(folder, name)), new FileInfo(backup.PathOf(folder, name)));
        return file.Exists
            && (!copy.Exists || copy.Length != file.Length || (copy.LastWriteTimeUtc - file.LastWriteTimeUtc).Duration() > SameTime);
    }

    private void Prepare(string folder)
    {
        if (!Directory.Exists(volume))
            throw new DirectoryNotFoundException($"the backup directory {volume} is missing: create it, or mount its volume");
        lock (_preparing)
        {
            if (_isPrepared)
                return;
            if (FindRival?.Invoke(folder) is { } rival)
                throw new IOException($"{volume} is the backup of {rival}: choose another, or delete that directory if it is out of use");
            backup.Prepare();
            _isPrepared = true;
        }
    }

    private void Try(string folder, Action change)
    {
        try
        {
            Prepare(folder);
            change();
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            Missed?.Invoke(folder);
        }
    }

    private void Export(string folder, string name) => Try(folder, () => Copy(own, backup, folder, name));

    private sealed class Draft(MirroredFiles files, IDraft draft) : IDraft
    {
        public Stream Stream => draft.Stream;

        public void Commit(string folder, string name)
        {
            draft.Commit(folder, name);
            files.Export(folder, name);
        }

        public void Dispose() => draft.Dispose();
    }
}
