using Akka.Configuration;

namespace HotStuff.Cluster;

/// <summary>Finds a node's keys that are written where they have no effect. <see cref="AkkaSection"/> does that for Akka's.</summary>
internal static class MisplacedKeys
{
    private const string Root = "hotstuff";
    private const string SeeList = "hotstuff settings lists all keys";

    private static readonly string[] Separators = [".", ":", "__"];

    /// <summary>The error for a file's first misplaced key, or null. It has no value, which may be secret.</summary>
    /// <param name="file">The keys of the file.</param>
    /// <param name="merged">The same with the defaults.</param>
    public static string? Find(Config file, Config merged) => HoconLeaf.In(file)
        .Where(leaf => HoconLeaf.Find(NodeConfiguration.Accepted, leaf.Path) is null)
        .Select(leaf => Advice(leaf, file, merged) is { } advice ? Line(leaf.Name, advice) : null)
        .FirstOrDefault(line => line is not null);

    public static string Line(string name, string advice) => $"{name} has no effect: {advice}".ReplaceLineEndings(" ");

    /// <summary>The keys of a path, with those split that are written as one name, such as <c>HotStuff:Tls</c>.</summary>
    public static string[] Split(string[] path) => [.. path.SelectMany(key => key.Split(Separators, StringSplitOptions.None))];

    public static bool IsRoot(string key) => key.Equals(Root, StringComparison.OrdinalIgnoreCase);

    private static bool IsInOwnSection(HoconLeaf leaf) => Split(leaf.Path) is [var first, var second, ..]
        && (IsRoot(first) || (first == "akka" && IsRoot(second)));

    /// <summary>Null if the key is not meant for the node, or if its value is in effect anyway, as through a substitution.</summary>
    private static string? Advice(HoconLeaf leaf, Config file, Config merged) => Meant(leaf) switch
    {
        // A custom section may hold the value of another environment, or one that the file overrides.
        { } key when leaf.Path.Length > 1 && !IsInOwnSection(leaf) && file.HasPath(key) => null,
        { } key => leaf.Matches(merged.GetValue(key)) ? null : $"set {key} instead",
        _ when IsInOwnSection(leaf) => SeeList,
        _ when leaf.Path is ["petabridge", "cmd", ..] => "operator commands have the section hotstuff.commands",
        _ when leaf.Path[0] != "akka" && Split(leaf.Path) is [var first, _, ..] keys && Words.Find(first, ["akka"]) is not null =>
            $"set {NodeConfiguration.KeyOf(string.Join('.', keys))} instead",
        _ => null,
    };

    private static string? Meant(HoconLeaf leaf)
    {
        if (leaf.Path is ["petabridge", "cmd", "host" or "port"])
            return $"{Root}.commands.{leaf.Path[2]}";
        // Elsewhere, a name such as "HotStuff.Transport" may be a log category.
        var path = IsInOwnSection(leaf) ? Split(leaf.Path) : leaf.Path;
        return EnvironmentKeys.Find(string.Concat(path.Skip(Array.FindLastIndex(path, IsRoot))), NodeConfiguration.Keys);
    }
}
