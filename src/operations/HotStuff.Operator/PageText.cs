using System.Text.Json;
using System.Text.Json.Nodes;
using HotStuff.StateMachine;

namespace HotStuff.Operator;

/// <summary>Formats a <see cref="ResultShape.Page"/>. Values are shown in full, so that an operator can copy a key.</summary>
internal static class PageText
{
    // One long value must not widen all lines.
    private const int MaxWidth = 80;

    private const int AuthorityDigits = 8;

    /// <summary>Columns without any value are left out, and so is the hash of the session.</summary>
    public static IEnumerable<string> Lines(JsonNode page)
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
            .. items.Select(item => Array.ConvertAll(names, name => ResultText.Clean(TextOf(name, item[name])))),
        ];
        var widths = names.Select((_, i) => lines.Max(line => line[i].Length <= MaxWidth ? line[i].Length : 0)).ToArray();
        return lines.Select(line => string.Join("  ", line.Select((text, i) => text.PadRight(widths[i]))).TrimEnd());
    }

    private static string TextOf(string name, JsonNode? value)
    {
        if (value?.GetValueKind() != JsonValueKind.String)
            return value?.ToJsonString(Shown.Compact) ?? "-";
        var text = value.GetValue<string>();
        return name == "authority" ? text[..Math.Min(text.Length, AuthorityDigits)] : text;
    }
}
