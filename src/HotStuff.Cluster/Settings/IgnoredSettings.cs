using Akka.Configuration;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>Finds a node's own settings that are written but have no effect. <see cref="AkkaSection"/> does that for Akka's.</summary>
/// <remarks>
/// A misplaced key is not applied: a node that has always ignored it would change at an upgrade, for example to an empty data directory.
/// </remarks>
internal static class IgnoredSettings
{
    private const string Root = "hotstuff";
    private const string SeeList = "hotstuff settings lists all keys";

    private static readonly string[] Separators = [".", ":", "__"];

    /// <summary>One line for each. The lines have no values, which may be secret.</summary>
    public static IEnumerable<string> Warnings(NodeSettings settings)
    {
        foreach (var leaf in Foreign(settings.Source))
        {
            if (Advice(leaf, settings.Source) is { } advice)
                yield return Line(leaf.Name, advice);
        }

        foreach (var line in HoconLeaf.KeysIn(settings.Source, [HoconFile.Warnings]))
            yield return line;
        if (settings.Signer is { Address: null, TokenFile: not null })
            yield return Line("hotstuff.signer.token-file", "hotstuff.signer.address is not set");
        if (settings.Traces is { Enabled: false, Endpoint: not null })
            yield return Line("hotstuff.traces.endpoint", "hotstuff.traces.enabled is off");
        if (settings.Http is { Gateway: false, ClientKeyFile: not null })
            yield return Line("hotstuff.http.client-key-file", "hotstuff.http.gateway is off");
    }

    /// <exception cref="SettingsException">A misplaced key asks for encryption or authentication that is not in effect.</exception>
    public static void RequireProtection(NodeSettings settings)
    {
        // A custom section may hold the settings of another environment.
        foreach (var leaf in Foreign(settings.Source).Where(leaf => leaf.Path.Length == 1 || IsInOwnSection(leaf)))
        {
            if (Meant(leaf) is { } key && leaf.Text.Length > 0 && IsMissing(key, leaf.Text, settings))
                throw new SettingsException($"{leaf.Name} is not a setting, so its protection would be missing: set {key} instead");
        }
    }

    public static string Line(string name, string advice) => $"{name} is ignored: {advice}".ReplaceLineEndings(" ");

    /// <summary>The keys of a path, with those split that are written as one name, such as <c>HotStuff:Tls</c>.</summary>
    public static string[] Split(string[] path) => [.. path.SelectMany(key => key.Split(Separators, StringSplitOptions.None))];

    public static bool IsRoot(string key) => key.Equals(Root, StringComparison.OrdinalIgnoreCase);

    private static bool IsMissing(string key, string value, NodeSettings settings) => key[(Root.Length + 1)..] switch
    {
        "tls" => Words.Find(value, ["required"]) is not null && settings.Tls != TlsMode.Required,
        "http.certificate-file" => settings.Http is { Enabled: true, CertificateFile: null },
        "commands.certificate-file" => settings.Commands is { Enabled: true, CertificateFile: null },
        "commands.token-file" => settings.Commands is { Enabled: true, TokenFile: null },
        "commands.trusted-certificates-file" => settings.Commands is { Enabled: true, TrustedCertificatesFile: null },
        "ops.secret-file" => settings.Ops is { Enabled: true, SecretFile: null },
        _ => false,
    };

    private static IEnumerable<HoconLeaf> Foreign(Config source) =>
        HoconLeaf.In(source).Where(leaf => HoconLeaf.Find(NodeConfiguration.Reference, leaf.Path) is null);

    private static bool IsInOwnSection(HoconLeaf leaf) => Split(leaf.Path) is [var first, var second, ..]
        && (IsRoot(first) || (first == "akka" && IsRoot(second)));

    /// <summary>Null if the key is not meant for the node, or if its value is in effect anyway, as through a substitution.</summary>
    private static string? Advice(HoconLeaf leaf, Config source) => Meant(leaf) switch
    {
        { } key => leaf.Matches(source.GetValue(key)) ? null : $"set {key} instead",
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
