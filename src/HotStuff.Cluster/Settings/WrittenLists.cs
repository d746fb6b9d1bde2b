using System.Globalization;

namespace HotStuff.Cluster;

/// <summary>A named value. A higher source number takes precedence.</summary>
internal readonly record struct NamedValue(string Name, string Value, int Source = 0);

/// <summary>Lists as .NET writes them in the environment and on command lines: <c>SEEDS__0</c>, <c>Seeds:0</c>.</summary>
internal static class WrittenLists
{
    /// <summary>Joins each list's elements with commas. If a list is also given whole, the higher source wins.</summary>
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
