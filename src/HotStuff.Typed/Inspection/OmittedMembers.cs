using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>Completes stored JSON with the members of later versions, which are not stored while they have their default value.</summary>
internal static class OmittedMembers
{
    private static JsonSerializerOptions Options => TypedJson.In(TypedJson.Latest);

    /// <summary>Adds them at every depth, and returns the same node. It constructs no record, so it runs no code of the service.</summary>
    public static JsonNode? AddTo(JsonNode? json, Type declared)
    {
        if (json is not (JsonObject or JsonArray))
            return json;
        var type = Options.GetTypeInfo(Nullable.GetUnderlyingType(declared) ?? declared);
        if (json is JsonObject record && type.Kind == JsonTypeInfoKind.Object)
        {
            AddMembers(record, SubtypeOf(record, type));
        }
        // A dictionary with a converter of its own has no element type.
        else if ((type.ElementType ?? type.Type.GenericTypeArguments.LastOrDefault()) is { } element)
        {
            foreach (var item in json as JsonArray ?? json.AsObject().Select(entry => entry.Value))
                AddTo(item, element);
        }

        return json;
    }

    private static void AddMembers(JsonObject record, Type type)
    {
        foreach (var member in RecordTypes.MembersOf(type, TypedJson.Latest))
        {
            if (record.TryGetPropertyValue(member.Name, out var value))
                AddTo(value, member.PropertyType);
            else if (TypedJson.SinceOf(member) > 1 && member.AssociatedParameter is { } parameter)
                record[member.Name] = Describe(TypedJson.DefaultOf(parameter));
        }
    }

    private static Type SubtypeOf(JsonObject record, JsonTypeInfo type) =>
        type.PolymorphismOptions is { } subtypes && record[subtypes.TypeDiscriminatorPropertyName]?.ToString() is { } name
            ? RecordTypes.SubtypeNamed(name, type)
            : type.Type;

    private static JsonNode? Describe(object? value)
    {
        if (value is null)
            return null;
        var type = Options.GetTypeInfo(value.GetType());
        try
        {
            return type.Kind switch
            {
                JsonTypeInfoKind.Enumerable => new JsonArray(),
                JsonTypeInfoKind.Object => new JsonObject(RecordTypes.MembersOf(type.Type, TypedJson.Latest).Select(
                    member => KeyValuePair.Create(member.Name, Describe(Array.CreateInstance(member.PropertyType, 1).GetValue(0))))),
                _ => JsonSerializer.SerializeToNode(value, type),
            };
        }
        catch (Exception exception) when (exception is JsonException or ArgumentException or InvalidOperationException)
        {
            // For example NaN, or an enum that has no name for 0.
            return Convert.ToString(value, System.Globalization.CultureInfo.InvariantCulture);
        }
    }
}
