using System.Text.Json;

namespace HotStuff.Released.Tests;

/// <summary>The keys in a JSON text.</summary>
internal static class JsonKeys
{
    /// <summary>Each key with those above it, such as <c>validators[].host</c>.</summary>
    public static IEnumerable<string> Of(string json) => Below("", JsonElement.Parse(json));

    private static IEnumerable<string> Below(string path, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject().SelectMany(property =>
        {
            var key = path.Length == 0 ? property.Name : $"{path}.{property.Name}";
            return Below(key, property.Value).Prepend(key);
        }),
        JsonValueKind.Array => value.EnumerateArray().SelectMany(element => Below($"{path}[]", element)),
        _ => [],
    };
}
