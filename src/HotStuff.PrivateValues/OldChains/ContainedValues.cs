using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.PrivateValues;

/// <summary>Finds the private values in a command of typed format 5, which also searches JSON documents.</summary>
internal static class ContainedValues
{
    private static readonly ConcurrentDictionary<Type, bool> MayContain = new();
    private static readonly JsonSerializerOptions Watching = NewWatching();

    [ThreadStatic]
    private static List<(PrivateValue Value, bool IsInDocument)>? _found;

    /// <summary>A document is a <see cref="JsonElement"/>. Its objects may resemble a value without being one.</summary>
    public static IReadOnlyList<(PrivateValue Value, bool IsInDocument)> Of(object record)
    {
        if (!MayContain.GetOrAdd(record.GetType(), HasPlaceForValues))
            return [];
        var found = _found = [];
        JsonSerializer.Serialize(Stream.Null, record, record.GetType(), Watching);
        _found = null;
        return found;
    }

    private static bool HasPlaceForValues(Type record) => RecordTypes.Within([record], TypedJson.Latest)
        .Any(type => type == typeof(PrivateValue) || (Nullable.GetUnderlyingType(type) ?? type) == typeof(JsonElement));

    private static JsonSerializerOptions NewWatching()
    {
        var options = new JsonSerializerOptions(TypedJson.In(TypedJson.Latest));
        options.Converters.Insert(0, new DocumentSearch());
        options.TypeInfoResolver = options.TypeInfoResolver!.WithAddedModifier(type =>
        {
            if (type.Type == typeof(PrivateValue))
                type.OnSerializing += value => _found!.Add(((PrivateValue)value, IsInDocument: false));
        });
        return options;
    }

    private sealed class DocumentSearch : JsonConverter<JsonElement>
    {
        public override JsonElement Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, JsonElement value, JsonSerializerOptions options)
        {
            Search(value);
            writer.WriteNullValue();
        }

        private static void Search(JsonElement element)
        {
            if (element.ValueKind == JsonValueKind.Array)
            {
                foreach (var item in element.EnumerateArray())
                    Search(item);
            }
            else if (element.ValueKind == JsonValueKind.Object)
            {
                if (TryRead(element) is { } value)
                    _found!.Add((value, IsInDocument: true));
                foreach (var property in element.EnumerateObject())
                    Search(property.Value);
            }
        }

        // Only what identifies a value, with the names that the serializer's defaults and those for the web give it.
        private static PrivateValue? TryRead(JsonElement element)
        {
            var (id, sender) = (TextOf("id", "Id"), TextOf("sender", "Sender"));
            return Guid.TryParse(id, out var parsed) && Ids.IsMember(sender) && TextOf("commitment", "Commitment") is { } commitment
                ? new PrivateValue(parsed, sender!, [], 0, commitment)
                : null;

            string? TextOf(string name, string other) =>
                (element.TryGetProperty(name, out var text) || element.TryGetProperty(other, out text))
                && text.ValueKind == JsonValueKind.String ? text.GetString() : null;
        }
    }
}
