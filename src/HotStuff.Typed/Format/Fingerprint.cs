using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace HotStuff.Typed;

/// <summary>Digests that tell a retry from another command with the same request id.</summary>
internal static class Fingerprint
{
    private const int Bytes = 16;

    private static readonly ConcurrentDictionary<int, JsonSerializerOptions> ByVersion = new();

    public static byte[] OfBytes(ReadOnlySpan<byte> call) => SHA256.HashData(call)[..Bytes];

    /// <summary>Equal for commands that differ only in the order of a dictionary or set, or in the trailing zeros of a decimal.</summary>
    public static byte[] OfMeaning(object command, int version)
    {
        var options = ByVersion.GetOrAdd(version, static one => new(TypedJson.In(one)) { Converters = { new SortedSets() } });
        var canonical = new ArrayBufferWriter<byte>();
        canonical.Write(Encoding.UTF8.GetBytes(command.GetType().Name));
        WriteCanonical(JsonSerializer.SerializeToElement(command, command.GetType(), options), canonical);
        return OfBytes(canonical.WrittenSpan);
    }

    private static void WriteCanonical(JsonElement value, IBufferWriter<byte> output)
    {
        using var writer = new Utf8JsonWriter(output, new JsonWriterOptions { Encoder = Utf8TextEncoder.Instance });
        WriteCanonical(value, writer);
    }

    private static void WriteCanonical(JsonElement value, Utf8JsonWriter writer)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                writer.WriteStartObject();
                foreach (var member in value.EnumerateObject().OrderBy(member => member.Name, StringComparer.Ordinal))
                {
                    writer.WritePropertyName(member.Name);
                    WriteCanonical(member.Value, writer);
                }

                writer.WriteEndObject();
                break;
            case JsonValueKind.Array:
                writer.WriteStartArray();
                foreach (var item in value.EnumerateArray())
                    WriteCanonical(item, writer);
                writer.WriteEndArray();
                break;
            case JsonValueKind.Number when value.GetRawText() is var text && text.Contains('.', StringComparison.Ordinal)
                && !text.Contains('E', StringComparison.Ordinal):
                writer.WriteRawValue(text.TrimEnd('0').TrimEnd('.'));
                break;
            default:
                value.WriteTo(writer);
                break;
        }
    }

    /// <summary>A <see cref="HashSet{T}"/> is the only set without a fixed order that a command may contain.</summary>
    private sealed class SortedSets : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) =>
            typeToConvert.IsGenericType && typeToConvert.GetGenericTypeDefinition() == typeof(HashSet<>);

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            (JsonConverter)Activator.CreateInstance(typeof(Sorted<>).MakeGenericType(typeToConvert.GenericTypeArguments))!;
    }

    private sealed class Sorted<T> : JsonConverter<HashSet<T>>
    {
        public override HashSet<T> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, HashSet<T> value, JsonSerializerOptions options)
        {
            writer.WriteStartArray();
            foreach (var item in value.Select(item => TextOf(item, options)).Order(StringComparer.Ordinal))
                writer.WriteRawValue(item);
            writer.WriteEndArray();
        }

        private static string TextOf(T item, JsonSerializerOptions options)
        {
            var canonical = new ArrayBufferWriter<byte>();
            WriteCanonical(JsonSerializer.SerializeToElement(item, options), canonical);
            return Encoding.UTF8.GetString(canonical.WrittenSpan);
        }
    }
}
