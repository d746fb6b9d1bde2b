using Akka.Configuration;

namespace HotStuff.Cluster;

/// <summary>The first line of a node's log: the settings that differ from their defaults, without secrets.</summary>
internal static class ChangedSettings
{
    /// <summary>Of the <paramref name="akka"/> settings in effect, only the names are shown, because any may be a password.</summary>
    public static string Describe(Config source, IEnumerable<HoconLeaf> akka)
    {
        var changed = In(source)
            .Select(setting => $"{setting.Name} = {setting.Value}")
            .Order(StringComparer.Ordinal)
            .Concat(akka.Select(leaf => $"{leaf.Name} = (hidden)"));
        return $"settings that differ from the defaults: {string.Join("; ", changed.DefaultIfEmpty("none"))}".ReplaceLineEndings(" ");
    }

    public static IEnumerable<(string Name, string Value, string Default)> In(Config source) =>
        from leaf in HoconLeaf.In(source, "hotstuff")
        let standard = HoconLeaf.Find(NodeConfiguration.Reference, leaf.Path)
        where standard is not null && !leaf.Matches(standard)
        select (leaf.Name, Shown(leaf), new HoconLeaf(leaf.Path, standard).Text);

    // Our own secrets are in files. But a collector's URL may have one as its user, in its path or in its query.
    private static string Shown(HoconLeaf leaf) =>
        Uri.TryCreate(Units.WithoutQuotes(leaf.Text), UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
            ? $"{url.Scheme}://{url.Authority}/(hidden)"
            : MayBePastedSecret(leaf) ? "(hidden)" : leaf.Text;

    private static bool MayBePastedSecret(HoconLeaf leaf) =>
        leaf.Path[^1].Split('-') is [.., "token" or "secret" or "key", "file"] && !File.Exists(leaf.Text);
}
