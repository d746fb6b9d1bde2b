using System.Globalization;

namespace HotStuff.PrivateValues;

/// <summary>
/// The file by which a host finds its former directories. It only says where to look, because a data directory may be a copy, or come
/// from another member.
/// </summary>
internal sealed class DirectoryList(ValueDirectories own, string self, MemberHosts hosts)
{
    private const string FileName = "private-directories";
    private const int MaxListed = 32;

    /// <summary>The directories that this host's have replaced, and the member's other ones nearby.</summary>
    public (List<string> Predecessors, List<string> Others) FindFormer(DirectoryClaims claims)
    {
        var listed = ListedIn([own.Root, own.Data]);
        var nearby = ListedIn(new[] { own.ContentRoot, Path.GetDirectoryName(own.Data) }.Where(Directory.Exists).Distinct()
            .SelectMany(parent => Directory.EnumerateDirectories(parent!, $"*{ValueDirectories.Suffix}", new EnumerationOptions())));
        // A new data directory has no list.
        if (listed.Count == 0 && nearby.Select(claims.HostOf).OfType<string>().Distinct().Count() == 1)
            listed = nearby;
        return ([.. listed.Except(own.InUse)], [.. nearby.Except(listed).Except(own.InUse)]);
    }

    public void Write(IEnumerable<string> predecessors)
    {
        var paths = own.InUse.Concat(predecessors)
            .Select(path => ValueDirectories.IsWithin(path, own.ContentRoot) ? Path.GetRelativePath(own.ContentRoot, path) : path);
        var text = string.Concat(paths.Select(path => FormattableString.Invariant($"{own.Chain}\t{self}\t{hosts.OwnReplica}\t{path}\n")));
        foreach (var directory in hosts.OwnReplica is null ? [own.Root] : new[] { own.Root, own.Data })
            NoteFile.Write(Path.Combine(directory, FileName), text);
    }

    private List<string> ListedIn(IEnumerable<string> directories) =>
    [
        .. directories.SelectMany(directory => NoteFile.Read(Path.Combine(directory, FileName)).Split('\n')).Select(PathIn)
            .OfType<string>().Where(path => !ValueDirectories.IsWithin(path, own.Data)).Distinct().Take(MaxListed),
    ];

    /// <summary>Members on one machine see each other's lists, and a data directory can come from another replica.</summary>
    private string? PathIn(string line)
    {
        if (line.Split('\t', '\0') is not [var chain, var member, var index, { Length: > 0 } path] || chain != own.Chain || member != self)
            return null;
        var replica = int.TryParse(index, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : (int?)null;
        return replica == hosts.OwnReplica || hosts.NodeOf(replica) is { HasLeft: true } ? Path.GetFullPath(path, own.ContentRoot) : null;
    }
}
