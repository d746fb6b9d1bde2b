using System.Text.Json;
using System.Text.Json.Nodes;
using HotStuff.StateMachine;

namespace HotStuff.Operator;

/// <summary>Formats a <see cref="ResultShape.Page"/>. By default values are whole, so that an operator can copy a key.</summary>
internal static class PageText
{
    // One long value must not widen all lines.
    private const int MaxWidth = 80;

    private const int MaxSummarizedProperties = 20;
    private const int AuthorityDigits = 8;

    /// <summary>Columns without any value are left out, and so is the hash of the session.</summary>
    public static IEnumerable<string> Lines(JsonNode page, IReadOnlyList<string> summarized)
    {
        JsonObject[] items = [.. ((page as JsonObject)?["items"] as JsonArray ?? []).OfType<JsonObject>()];
        var names = items.OrderByDescending(item => item.Count).SelectMany(item => item.Select(field => field.Key))
            .Distinct(StringComparer.Ordinal)
            .Where(name => name != "client" && Array.Exists(items, item => item[name] is not (null or JsonArray { Count: 0 })))
            .ToArray();
        if (names.Length == 0)
            return [];
        string[][] lines =
        [
            Array.ConvertAll(names, ResultText.Words),
            .. items.Select(item => Array.ConvertAll(names, name => ResultText.Clean(CellOf(name, item[name])))),
        ];
        var widths = names.Select((_, i) => lines.Max(line => line[i].Length <= MaxWidth ? line[i].Length : 0)).ToArray();
        return lines.Select(line => string.Join("  ", line.Select((text, i) => text.PadRight(widths[i]))).TrimEnd());

        string CellOf(string name, JsonNode? value) =>
            value is not null && summarized.Contains(name, StringComparer.Ordinal) ? SummaryOf(value) : TextOf(name, value);
    }

    /// <summary>Keeps a record's short properties, such as its user, wherever they are.</summary>
    private static string SummaryOf(JsonNode value) => value is JsonObject { Count: <= MaxSummarizedProperties } record
        ? $"{{{string.Join(',', record.Select(property => $"{Shortened(property.Key)}:{Shortened(property.Value)}"))}}}"
        : Shortened(value);

    private static string Shortened(JsonNode? value) => (value, value?.ToJsonString(Shown.Compact) ?? "null") switch
    {
        (_, { Length: <= MaxWidth } json) => json,
        (JsonArray { Count: > 1 } list, _) => $"[... {list.Count} items]",
        (_, var json) => $"{json[..MaxWidth]}...",
    };

    private static string TextOf(string name, JsonNode? value)
    {
        if (value?.GetValueKind() != JsonValueKind.String)
            return value?.ToJsonString(Shown.Compact) ?? "-";
        var text = value.GetValue<string>();
        return name == "authority" ? text[..Math.Min(text.Length, AuthorityDigits)] : text;
    }
}
