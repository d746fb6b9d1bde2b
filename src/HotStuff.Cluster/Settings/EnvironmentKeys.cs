using System.Collections;
using System.Globalization;

namespace HotStuff.Cluster;

/// <summary>
/// Maps environment variables such as <c>HOTSTUFF__DATA_DIRECTORY</c> to keys. Variants in underscores or case are unambiguous and
/// accepted.
/// </summary>
internal static class EnvironmentKeys
{
    private const string Prefix = "HOTSTUFF";

    /// <summary>The variables that set a key. Exact names come last, so they win.</summary>
    public static IEnumerable<(string Variable, string Key, string Value)> In(IDictionary environment, IEnumerable<string> keys)
    {
        var letters = keys.ToDictionary(LettersOf, StringComparer.Ordinal);
        var ours = environment.Keys.OfType<string>()
            .Where(name => name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
            .Select(name => new NamedValue(name, environment[name] as string ?? ""));
        return WrittenLists.Join(ours, StringComparer.Ordinal)
            .Select(variable => (variable.Name, Key: KeyOf(variable.Name, variable.Value, letters), variable.Value))
            .Where(variable => variable.Key is not null)
            .OrderBy(variable => variable.Name == NameOf(variable.Key!))
            .ThenBy(variable => variable.Name, StringComparer.Ordinal)
            .Select(variable => (variable.Name, variable.Key!, variable.Value));
    }

    /// <summary>Finds a key, ignoring case and punctuation.</summary>
    public static string? Find(string text, IEnumerable<string> keys)
    {
        var letters = LettersOf(text);
        return keys.FirstOrDefault(key => LettersOf(key) == letters);
    }

    private static string? KeyOf(string name, string value, Dictionary<string, string> letters)
    {
        var isOurs = name.StartsWith($"{Prefix}__", StringComparison.OrdinalIgnoreCase);
        // Kubernetes sets HOTSTUFF_GATEWAY_PORT=tcp://10.0.0.1:6053 where there is a service with the name hotstuff-gateway.
        if (!isOurs && value.StartsWith("tcp://", StringComparison.Ordinal))
            return null;
        return letters.GetValueOrDefault(LettersOf(name)) ?? (isOurs ? NodeConfiguration.KeyOf(name) : null);
    }

    private static string NameOf(string key) => key.Replace(".", "__", StringComparison.Ordinal).Replace('-', '_').ToUpperInvariant();

    private static string LettersOf(string name) => string.Concat(name.Where(char.IsAsciiLetterOrDigit)).ToLowerInvariant();
}

/// <summary>A named value. A higher source number takes precedence.</summary>
internal readonly record struct NamedValue(string Name, string Value, int Source = 0);

/// <summary>Lists as .NET writes them in the environment and on command lines: <c>SEEDS__0</c>, <c>Seeds:0</c>.</summary>
internal static class WrittenLists
{
    /// <summary>Joins each list's elements with commas. If a list is also given as a single value, the higher source wins.</summary>
    public static IEnumerable<NamedValue> Join(IEnumerable<NamedValue> values, StringComparer names) => values
        .Select(value => (Split(value.Name).List, Split(value.Name).Index, value.Value, value.Source))
        .GroupBy(value => value.List, names)
        .Select(parts =>
        {
            var last = parts.MaxBy(part => (part.Source, part.Index is null));
            var elements = parts.Where(part => part.Index is not null).OrderBy(part => part.Index).Select(part => part.Value);
            return new NamedValue(parts.Key, last.Index is null ? last.Value : string.Join(',', elements), last.Source);
        });

    private static (string List, int? Index) Split(string name)
    {
        var start = name.AsSpan().TrimEnd("0123456789").Length;
        var list = name.AsSpan(0, start).TrimEnd("_:");
        return list.Length < start && int.TryParse(name.AsSpan(start), NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            ? (list.ToString(), index)
            : (name, null);
    }
}
