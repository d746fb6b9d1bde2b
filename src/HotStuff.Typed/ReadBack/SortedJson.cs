using System.Text.Json;

namespace HotStuff.Typed;

/// <summary>Gives the same text for JSON that differs only in order. Private values may have unordered collections, unlike rows.</summary>
internal static class SortedJson
{
    public static string Of(ReadOnlySpan<byte> json) => Of(JsonElement.Parse(json));

    private static string Of(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => $"{{{Join(json.EnumerateObject().Select(pair => $"{pair.Name.Length} {pair.Name}:{Of(pair.Value)}"))}}}",
        JsonValueKind.Array => $"[{Join(json.EnumerateArray().Select(Of))}]",
        _ => json.GetRawText(),
    };

    private static string Join(IEnumerable<string> parts) => string.Join(',', parts.Order(StringComparer.Ordinal));
}
