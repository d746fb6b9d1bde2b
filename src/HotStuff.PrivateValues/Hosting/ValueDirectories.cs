using System.Globalization;
using System.Text;

namespace HotStuff.PrivateValues;

/// <summary>
/// The directories of a host's values. A host notes which it uses, so that it can empty them after its settings or its data directory have
/// changed. Otherwise they would keep values that it needs, and values that it must erase.
/// </summary>
/// <param name="ContentRoot">Paths within it are noted relative to it, so a copy of the whole folder never refers to the original.</param>
/// <param name="Data">The replica's data directory.</param>
/// <param name="Root">The directory in use.</param>
/// <param name="Backup">Its mirror; null for none.</param>
/// <param name="Chain">The name of the chain's folder in each directory, so that another chain never decides on these values.</param>
internal sealed record ValueDirectories(string ContentRoot, string Data, string Root, string? Backup, string Chain)
{
    public const string Suffix = "-private";

    private const string Note = "private-directories";
    private const int MaxNoted = 32;

    public bool HasValues => HasValuesIn(Path.Combine(Root, Chain));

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
            return (Backup is null ? own : new MirroredFiles(own, new DiskFiles(Path.Combine(Backup, Chain)), Backup), held);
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
        var (self, replica) = (await holder.SelfAsync(cancellation), holder.Hosts.OwnReplica);
        // Members on one machine see each other's notes, and a data directory can come from another replica.
        var former = ReadNotes().Where(line => line.Chain == Chain && line.Member == self && line.Path != Root && line.Path != Backup)
            .Where(line => line.Replica == replica || holder.Hosts.NodeOf(line.Replica) is { HasLeft: true })
            .Select(line => line.Path).Distinct().Take(MaxNoted).ToList();
        var problems = new List<string>();
        WriteNotes();
        foreach (var directory in former.FindAll(path => Directory.Exists(Path.Combine(path, Chain))))
        {
            try
            {
                await EmptyAsync(directory, holder, self, cancellation);
                former.Remove(directory);
            }
            catch (Exception failure) when (FileErrors.Is(failure))
            {
                problems.Add($"the values in {directory}, which this host no longer uses, cannot be moved: {FileErrors.Describe(failure)}");
            }
        }

        WriteNotes();
        // Only the operator can tell a chain that was given up from a wrong genesis file or grant.
        var foreign = Directory.EnumerateDirectories(Root).Where(path => Path.GetFileName(path) is { Length: 16 } name && name != Chain)
            .Concat(Directory.EnumerateDirectories(Path.Combine(Root, Chain)).Where(path => !IsOf(self, path)));
        problems.AddRange(foreign.Where(HasValuesIn).Take(1).Select(path =>
            $"{path} has values of another chain or member, which no erasure reaches: move it away, or delete it"));
        return problems.FirstOrDefault();

        // A directory that is missing stays noted, because its volume may return.
        void WriteNotes()
        {
            var paths = new[] { Root, Backup }.OfType<string>().Concat(former)
                .Select(path => IsWithin(path, ContentRoot) ? Path.GetRelativePath(ContentRoot, path) : path);
            var text = string.Concat(paths.Select(path => FormattableString.Invariant($"{Chain}\t{self}\t{replica}\t{path}\n")));
            foreach (var directory in replica is null ? [Root] : new[] { Root, Data })
                WriteNote(directory, text);
        }
    }

    private static FileStream Lock(string directory) =>
        PrivateFiles.Open(Path.Combine(directory, "lock"), FileMode.OpenOrCreate, FileShare.None);

    /// <summary>It takes no exclusive lock, because the directory may be copied at any time.</summary>
    private static void WriteNote(string directory, string text)
    {
        var path = Path.Combine(directory, Note);
        if (File.Exists(path) && File.ReadAllText(path) == text)
            return;
        using (var draft = PrivateFiles.Open($"{path}.new", FileMode.Create, FileShare.Read, bufferSize: 0))
        {
            draft.Write(Encoding.UTF8.GetBytes(text));
            DurableFile.Flush(draft.SafeFileHandle);
        }

        File.Move($"{path}.new", path, overwrite: true);
    }

    private static bool IsOf(string self, string folder) =>
        Path.GetFileName(folder).StartsWith(Holder.FolderOf(self, ""), StringComparison.Ordinal);

    private static bool HasValuesIn(string directory) =>
        Directory.Exists(directory) && Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories).Any(Shelf.IsValueFile);

    private async Task EmptyAsync(string directory, Holder holder, string self, CancellationToken cancellation)
    {
        // A link or a second mount can lead to a directory in use.
        var probe = $"probe-{Guid.NewGuid():N}";
        await using (File.Create(Path.Combine(directory, probe), bufferSize: 1, FileOptions.DeleteOnClose))
        {
            if (new[] { Root, Backup }.OfType<string>().Any(used => File.Exists(Path.Combine(used, probe))))
                return;
        }

        await using var held = Lock(directory);
        var files = new DiskFiles(Path.Combine(directory, Chain));
        files.Prepare();
        foreach (var sender in Holder.SendersIn(files, self).ToList())
        {
            var check = new ShelfCheck(holder, await holder.HoldingOfAsync(sender, cancellation));
            await check.TakeOverAsync(new Shelf(files, Holder.FolderOf(self, sender)), cancellation);
        }
    }

    /// <summary>A new data directory has no note, so this also reads those of the default directories nearby.</summary>
    private IEnumerable<(string Chain, string Member, int? Replica, string Path)> ReadNotes()
    {
        var nearby = new[] { ContentRoot, Path.GetDirectoryName(Data) }.Where(Directory.Exists).Distinct()
            .SelectMany(parent => Directory.EnumerateDirectories(parent!, $"*{Suffix}", new EnumerationOptions()));
        foreach (var directory in nearby.Prepend(Data).Prepend(Root).Distinct())
        {
            foreach (var line in LinesOf(Path.Combine(directory, Note)))
            {
                if (line.Split('\t', '\0') is not [var chain, var member, var replica, { Length: > 0 } path])
                    continue;
                var index = int.TryParse(replica, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : (int?)null;
                yield return (chain, member, index, Path.GetFullPath(path, ContentRoot));
            }
        }

        static string[] LinesOf(string file) =>
            new FileInfo(file) is { Exists: true, Length: < MaxNoted * 8 * 1024 } ? File.ReadAllLines(file) : [];
    }
}
