namespace HotStuff.PrivateValues;

/// <summary>
/// Repeats each change in a backup directory, so that erasures reach the backup too. A failure there stops nothing, and
/// <see cref="Equalize"/> makes up for it later.
/// </summary>
/// <param name="own">The files that are used.</param>
/// <param name="backup">Their copy.</param>
/// <param name="prepare">Gets a folder before each use of the copy, and throws if the copy must not be used.</param>
internal sealed class MirroredFiles(IValueFiles own, IValueFiles backup, Action<string> prepare) : IValueFiles
{
    // File systems store times with different precision.
    private static readonly TimeSpan SameTime = TimeSpan.FromSeconds(2);

    /// <summary>Called with the folder whose copy has missed a change.</summary>
    public Action<string>? Missed { get; set; }

    public bool HasRoom => own.HasRoom;

    public IValueFiles OpenBackup(string folder)
    {
        prepare(folder);
        return backup;
    }

    /// <summary>Makes a change on each side by itself, so that a failure of one does not keep it from the other.</summary>
    public void OnEachSide(string folder, Action<IValueFiles> change)
    {
        Try(folder, () => change(backup));
        change(own);
    }

    public IEnumerable<string> Folders() => own.Folders();

    public IEnumerable<string> List(string folder) => own.List(folder);

    public Stream? Open(string folder, string name) => own.Open(folder, name);

    public FileStamp? StampOf(string folder, string name) => own.StampOf(folder, name);

    public IDraft CreateDraft() => new Draft(this, own.CreateDraft());

    public long AppendIds(string folder, string name, byte[] ids)
    {
        // After the loss of the own directory, the earlier ids must not be overwritten by a new file.
        Try(folder, () => ImportIfMissing(folder, name));
        var length = own.AppendIds(folder, name, ids);
        Try(folder, () => backup.AppendIds(folder, name, ids));
        return length;
    }

    public void Wipe(string folder, string name, long start, int length) => own.Wipe(folder, name, start, length);

    public void Delete(string folder, string name) => OnEachSide(folder, side => side.Delete(folder, name));

    public void Flush(string folder) => OnEachSide(folder, side => side.Flush(folder));

    /// <summary>The files that only one side has, or that differ.</summary>
    public IEnumerable<string> Unequal(string folder)
    {
        prepare(folder);
        return backup.List(folder).Where(name => own.StampOf(folder, name) is null)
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

    private static void Copy(IValueFiles from, IValueFiles to, string folder, string name)
    {
        using var source = from.Open(folder, name);
        if (source is null)
            return;
        using var draft = to.CreateDraft();
        source.CopyTo(draft.Stream, Commitment.ChunkBytes);
        draft.Commit(folder, name, from.StampOf(folder, name)?.WrittenAt);
    }

    private void ImportIfMissing(string folder, string name)
    {
        if (own.StampOf(folder, name) is null)
            Copy(backup, own, folder, name);
    }

    private bool Differs(string folder, string name) => own.StampOf(folder, name) is { } file
        && (backup.StampOf(folder, name) is not { } copy || copy.Length != file.Length
            || (copy.WrittenAt - file.WrittenAt).Duration() > SameTime);

    private void Try(string folder, Action change)
    {
        try
        {
            prepare(folder);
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

        public void Commit(string folder, string name, DateTimeOffset? writtenAt = null)
        {
            draft.Commit(folder, name, writtenAt);
            files.Export(folder, name);
        }

        public void Dispose() => draft.Dispose();
    }
}
