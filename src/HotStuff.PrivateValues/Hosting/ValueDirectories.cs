namespace HotStuff.PrivateValues;

/// <summary>
/// The directories of a host's values. A host empties those that it has used before its settings or its data directory changed.
/// Otherwise they would keep values that it needs, and values that it must erase.
/// </summary>
/// <param name="ContentRoot">Paths within it are noted relative to it, so a copy of the whole folder never refers to the original.</param>
/// <param name="Data">The replica's data directory.</param>
/// <param name="Root">The directory in use.</param>
/// <param name="Backup">Its mirror; null for none.</param>
/// <param name="Chain">The name of the chain's folder in each directory, so that another chain never decides on these values.</param>
internal sealed record ValueDirectories(string ContentRoot, string Data, string Root, string? Backup, string Chain)
{
    public const string Suffix = "-private";

    public bool HasValues => HasValuesIn(Path.Combine(Root, Chain));

    public IEnumerable<string> InUse => Backup is null ? [Root] : [Root, Backup];

    /// <summary>Whether the backup lacks the folder that this host has once made there. A mount point exists without its volume.</summary>
    public bool IsBackupAway => Backup is not null && !Directory.Exists(Path.Combine(Backup, Chain))
        && (!Directory.Exists(Backup) || NoteFile.Read(BackupNote) == Backup);

    /// <summary>The file that names the backup directory, once this host has used it.</summary>
    public string BackupNote => Path.Combine(Root, Chain, "backup");

    public static bool IsWithin(string path, string directory) =>
        path == directory || path.StartsWith(directory + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    /// <summary>Locks and opens the directory.</summary>
    public (IValueFiles Files, IDisposable Lock) Open()
    {
        var held = Lock(PrivateFiles.CreateDirectory(Root));
        try
        {
            var own = new DiskFiles(Path.Combine(Root, Chain));
            own.Prepare();
            var volume = Backup is null ? null : new BackupVolume(this, Backup);
            return (volume is null ? own : new MirroredFiles(own, volume.Files, volume.Prepare), held);
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    /// <summary>Moves the member's values out of former directories. Returns a problem if values stay that no erasure reaches.</summary>
    public async Task<string?> TidyAsync(Holder holder, CancellationToken cancellation)
    {
        var self = await holder.SelfAsync(cancellation);
        var (list, claims) = (new DirectoryList(this, self, holder.Hosts), new DirectoryClaims(this, self));
        var (predecessors, others) = list.FindFormer(claims);
        var (isNew, problems) = (claims.HostOf(Root) is null, new List<string>());
        list.Write(predecessors);
        foreach (var directory in predecessors.Concat(others).Where(path => Directory.Exists(Path.Combine(path, Chain))).ToList())
        {
            try
            {
                // Any other record of erasures may be that of a rehearsal.
                if (await TakeOverAsync(directory, takesErasures: isNew && predecessors.Contains(directory)) is { } problem)
                    problems.Add(problem);
                else
                    predecessors.Remove(directory);
            }
            catch (Exception failure) when (FileErrors.Is(failure))
            {
                problems.Add($"the values in {directory}, which this host no longer uses, cannot be moved: {FileErrors.Describe(failure)}");
            }
        }

        // A directory that is missing stays listed, because its volume may return.
        list.Write(predecessors);
        claims.Claim(hasReplica: holder.Hosts.OwnReplica is not null);
        // Only the operator can tell a chain that was given up from a wrong genesis file or grant.
        var foreign = Directory.EnumerateDirectories(Root).Where(path => Path.GetFileName(path) is { Length: 16 } name && name != Chain)
            .Concat(Directory.EnumerateDirectories(Path.Combine(Root, Chain)).Where(path => !IsOf(self, path)));
        problems.AddRange(foreign.Where(HasValuesIn).Take(1).Select(path =>
            $"{path} has values of another chain or member, which no erasure reaches: move it away, or delete it"));
        return problems.FirstOrDefault();

        async Task<string?> TakeOverAsync(string directory, bool takesErasures)
        {
            var isAbandoned = claims.IsAbandoned(directory);
            if (isAbandoned && IsInUse(directory))
                return null;
            await using var held = isAbandoned ? Lock(directory) : null;
            var files = new DiskFiles(Path.Combine(directory, Chain));
            var hasValues = false;
            foreach (var sender in Holder.SendersIn(files, self).ToList())
            {
                var check = new ShelfCheck(holder, await holder.HoldingOfAsync(sender, cancellation));
                var shelf = new Shelf(files, Holder.FolderOf(self, sender), holder.Runtime);
                if (takesErasures)
                    await check.InheritErasuresAsync(shelf, cancellation);
                await check.CopyAsync(shelf, withUnknown: isAbandoned, cancellation);
                if (isAbandoned)
                    await shelf.ClearAsync();
                hasValues |= shelf.Names.Any();
            }

            if (isAbandoned)
            {
                files.Prepare();
                claims.Release(directory);
            }

            return hasValues
                ? $"{directory} has values that this host cannot erase, because it belongs to "
                    + $"{claims.HostOf(directory) ?? "another host"}: if that is out of use, delete both"
                : null;
        }
    }

    private static FileStream Lock(string directory) =>
        PrivateFiles.Open(Path.Combine(directory, "lock"), FileMode.OpenOrCreate, FileShare.None);

    private static bool IsOf(string self, string folder) =>
        Path.GetFileName(folder).StartsWith(Holder.FolderOf(self, ""), StringComparison.Ordinal);

    private static bool HasValuesIn(string directory) =>
        Directory.Exists(directory) && Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories).Any(Shelf.IsValueFile);

    /// <summary>A link or a second mount can lead to a directory in use.</summary>
    private bool IsInUse(string directory)
    {
        var probe = $"probe-{Guid.NewGuid():N}";
        using var file = File.Create(Path.Combine(directory, probe), bufferSize: 1, FileOptions.DeleteOnClose);
        return InUse.Any(used => File.Exists(Path.Combine(used, probe)));
    }
}
