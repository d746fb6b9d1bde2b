using System.Collections;
using Akka.Configuration;

namespace HotStuff.Cluster;

/// <summary>
/// Loads a node's configuration. In order of precedence, the sources are the command line, the environment, the node's file, and the
/// embedded reference <c>hocon/hotstuff.conf</c>.
/// </summary>
public static class NodeConfiguration
{
    private const string Root = "hotstuff";
    private const string AkkaRoot = "akka";

    /// <summary>The reference configuration: every key with its default.</summary>
    public static Config Reference { get; } = Resource("hotstuff.conf");

    /// <summary>The source text of the reference configuration, with its comments.</summary>
    internal static string ReferenceText => ResourceText("hotstuff.conf");

    /// <summary>Every key that exists, by its full name.</summary>
    public static IReadOnlyList<string> Keys { get; } = [.. KeysOf(Reference)];

    /// <summary>The reference, and the removed keys with empty values. Every source may still set those.</summary>
    internal static Config Accepted { get; } =
        IdleSettings.Removed.Aggregate(Reference, (config, removed) => config.WithFallback(Pair(removed.Key, "")));

    private static IReadOnlyList<string> AcceptedKeys { get; } = [.. KeysOf(Accepted)];

    /// <summary>Merges all sources.</summary>
    /// <param name="file">The node's file; null for none.</param>
    /// <param name="environment">
    /// Environment variables. Names beginning with HOTSTUFF__ must be keys. Others apply if they match a key apart from underscores and
    /// case.
    /// </param>
    /// <param name="commandLine">Full keys with values, which override everything else.</param>
    /// <exception cref="SettingsException">The file is unreadable, or a key is unknown or misplaced.</exception>
    public static Config Load(string? file, IDictionary environment, IReadOnlyDictionary<string, string>? commandLine = null) =>
        Load(file, environment, commandLine, new Dictionary<string, string>(StringComparer.Ordinal));

    /// <summary>Merges all sources, with <paramref name="defaults"/> overriding the reference.</summary>
    internal static Config Load(
        string? file,
        IDictionary environment,
        IReadOnlyDictionary<string, string>? commandLine,
        IReadOnlyDictionary<string, string> defaults)
    {
        var config = defaults.Aggregate(Reference, (config, pair) => Pair(pair.Key, pair.Value).WithFallback(config));
        var substituted = new HashSet<string>(StringComparer.Ordinal);
        if (file is not null)
            config = Checked(HoconFile.Read(file, config, name => environment[name] as string, substituted), file, config);

        var written = HoconLeaf.In(config, Root).Where(leaf => substituted.Contains(leaf.Name)).ToList();
        foreach (var (name, key, value) in EnvironmentKeys.In(environment, AcceptedKeys))
            config = Set(key, WithoutComment(value, name), name).WithFallback(config);

        foreach (var (key, value) in commandLine ?? new Dictionary<string, string>(StringComparer.Ordinal))
            config = Set(key, value, key).WithFallback(config);

        // Applying an override to the substitutions would move the data of existing nodes.
        return written.Find(leaf => !leaf.Matches(HoconLeaf.Find(config, leaf.Path))) is { } overridden
            ? throw new SettingsException(
                $"{overridden.Name} is overridden outside {file}, whose substitutions would keep its old value: set it only in that file")
            : config;
    }

    /// <summary>Finds the log file even if another setting is invalid; null if unset, rejected or undeterminable.</summary>
    internal static string? FindLogFile(string? file, IDictionary environment, IReadOnlyDictionary<string, string> commandLine)
    {
        const string Key = $"{Root}.log-file.path";
        try
        {
            var path = commandLine.GetValueOrDefault(Key) ?? InEnvironment() ?? InFile();
            // Logging would create a rejected path, and the next start would accept it because it exists.
            return string.IsNullOrEmpty(path) || PathNames.Problem(path) is not null ? null : path;
        }
        catch (SettingsException)
        {
            return null;
        }

        string? InEnvironment() => EnvironmentKeys.In(environment, [Key]).LastOrDefault(variable => variable.Key == Key).Value is { } value
            ? WithoutComment(value, Key)
            : null;

        string? InFile() => file is null ? null : HoconFile.Read(file, Reference, name => environment[name] as string).GetString(Key);
    }

    /// <summary>The key that an environment variable sets: two underscores are a dot, one is a dash.</summary>
    public static string KeyOf(string variable) =>
        variable.Replace("__", ".", StringComparison.Ordinal).Replace('_', '-').ToLowerInvariant();

    internal static Config Resource(string name) => ConfigurationFactory.ParseString(ResourceText(name));

    /// <summary>Creates a configuration with one key, whose value is taken literally.</summary>
    internal static Config Pair(string key, string value)
    {
        var fields = new HoconFields();
        fields.Add(key.Split('.'), new HoconText(value));
        return new HoconSubstitution(fields, Config.Empty, _ => null).Make();
    }

    /// <summary>Finds a key by another spelling, such as <c>ViewTimeout:Base</c>. The prefix <c>hotstuff</c> is optional.</summary>
    internal static string? Find(string spelling) =>
        EnvironmentKeys.Find(spelling, AcceptedKeys) ?? EnvironmentKeys.Find($"{Root}.{spelling}", AcceptedKeys);

    internal static SettingsException Unknown(string key, string source) => new($"{source}: there is no key {key}{Suggestion(key)}");

    private static string ResourceText(string name)
    {
        using var stream = typeof(NodeConfiguration).Assembly.GetManifestResourceStream(name)!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }

    private static Config Set(string key, string value, string source) => AcceptedKeys.Contains(key, StringComparer.Ordinal)
        ? Pair(key, value)
        : throw Unknown(key, source);

    /// <summary>Rejects a trailing comment, because some readers of env files leave it in the value.</summary>
    private static string WithoutComment(string value, string variable)
    {
        var sign = value.IndexOf('#', StringComparison.Ordinal);
        return sign < 1 || !char.IsWhiteSpace(value[sign - 1]) || File.Exists(value) || Directory.Exists(value)
            ? value
            : throw new SettingsException(
                $"{variable} is '{value}', whose comment would become part of the value; allowed: the value without a comment");
    }

    /// <summary>Checks the keys of a file, and merges it with the defaults.</summary>
    private static Config Checked(Config config, string file, Config defaults)
    {
        // Custom sections may hold values for substitutions. One named like a known key, or nearly "hotstuff", is a mistake.
        var stray = config.Root.IsObject() ? config.Root.GetObject().Items.Keys.FirstOrDefault(IsMisplaced) : null;
        if (stray is not null)
            throw new SettingsException(
                $"{file}: there is no section {stray}; "
                + $"allowed: {Root}, {AkkaRoot}, and custom sections whose names do not resemble these or their keys");
        if (config.GetValue(Root) is { } section && !section.IsObject())
            throw new SettingsException($"{file}: {Root} is a value; allowed: a section {Root} {{ }}");

        if (KeysOf(config).Except(AcceptedKeys, StringComparer.Ordinal).FirstOrDefault() is { } unknown)
            throw Unknown(unknown, file);
        var merged = config.WithFallback(defaults);
        return MisplacedKeys.Find(config, merged) is { } misplaced ? throw new SettingsException($"{file}: {misplaced}") : merged;
    }

    private static bool IsMisplaced(string section) =>
        section is not (Root or AkkaRoot)
        && (Spelling.Distance(section, Root) <= 2 || Spelling.Distance(section, AkkaRoot) == 1
            || Keys.Any(key => Resembles(section, key.Split('.')[1])));

    // Short keys must match exactly, because too many ordinary words differ from them by one letter.
    private static bool Resembles(string section, string key) =>
        Spelling.Distance(section.ToLowerInvariant(), key) <= (key.Length > 8 ? 1 : 0);

    private static string Suggestion(string key)
    {
        var last = key[key.LastIndexOf('.')..];
        var nearest = Keys.MinBy(known => Spelling.Distance(known, key))!;
        List<string>[] meant =
        [
            Spelling.Distance(nearest, key) <= 2 ? [nearest] : [],
            [.. Keys.Where(known => known.EndsWith(last, StringComparison.Ordinal))],
            [.. Keys.Where(known => known.StartsWith(key, StringComparison.Ordinal)).Take(3)],
        ];
        return meant.FirstOrDefault(keys => keys.Count > 0) is { } found
            ? $"; did you mean {string.Join(" or ", found)}?"
            : "; hotstuff settings lists all keys";
    }

    // A key with a dot inside quotes passes for a known one here, and MisplacedKeys rejects it.
    private static IEnumerable<string> KeysOf(Config config) => HoconLeaf.In(config, Root).Select(leaf => string.Join('.', leaf.Path));
}

/// <summary>Detects mistyped names.</summary>
internal static class Spelling
{
    /// <summary>The Levenshtein distance.</summary>
    public static int Distance(string one, string other)
    {
        int[] above = [.. Enumerable.Range(0, other.Length + 1)];
        for (var i = 0; i < one.Length; i++)
        {
            var row = new int[other.Length + 1];
            row[0] = i + 1;
            for (var j = 0; j < other.Length; j++)
                row[j + 1] = Math.Min(Math.Min(row[j], above[j + 1]) + 1, above[j] + (one[i] == other[j] ? 0 : 1));
            above = row;
        }

        return above[^1];
    }
}
