namespace HotStuff.Cluster;

/// <summary>Case-insensitive keywords.</summary>
internal static class Words
{
    /// <summary>Other programs' names for log levels.</summary>
    private static readonly Dictionary<string, string> Synonyms = new(StringComparer.OrdinalIgnoreCase)
    {
        ["warn"] = "warning",
        ["information"] = "info",
        ["err"] = "error",
    };

    public static string? Find(string text, IReadOnlyCollection<string> allowed)
    {
        text = Units.WithoutQuotes(text);
        return Among(text) ?? (Synonyms.GetValueOrDefault(text) is { } other ? Among(other) : null);

        string? Among(string word) => allowed.FirstOrDefault(one => one.Equals(word, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Whether a switch is on; null when the text says neither.</summary>
    public static bool? ReadSwitch(string text) => Units.WithoutQuotes(text).ToLowerInvariant() switch
    {
        "on" or "true" or "yes" or "y" or "1" => true,
        "off" or "false" or "no" or "n" or "0" => false,
        _ => null,
    };
}
