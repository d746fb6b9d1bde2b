using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>Digests that tell a retry from another command with the same request id.</summary>
internal static class Fingerprint
{
    private const int ShortBytes = 16;

    // Creating a context takes longer than hashing a call.
    [ThreadStatic]
    private static IncrementalHash? _hash;

    /// <summary>
    /// A client that finds two commands with one fingerprint gets a receipt for the second with the response of the first. So format 2
    /// keeps the whole digest.
    /// </summary>
    public static byte[] OfBytes(ReadOnlySpan<byte> call)
    {
        var hash = _hash ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(call);
        return hash.GetHashAndReset();
    }

    public static byte[] InFormat1(ReadOnlySpan<byte> call) => OfBytes(call)[..ShortBytes];

    /// <summary>
    /// Equal for calls that differ only in escapes, in the order of members, dictionaries and sets, or in the trailing zeros of a decimal.
    /// It reads the JSON that was sent, because the record may have initializers that give each replica another value.
    /// </summary>
    public static byte[] OfMeaning(ReadOnlySpan<byte> call, JsonTypeInfo type) =>
        OfBytes([call[0], .. Envelope.NameOf(call), .. Canonical(JsonElement.Parse(Envelope.JsonOf(call)), type)]);

    private static byte[] Canonical(JsonElement value, JsonTypeInfo? type)
    {
        using var json = JsonBuffer.Rent();
        Write(value, type, json.Writer);
        return json.Written.ToArray();
    }

    private static void Write(JsonElement value, JsonTypeInfo? type, Utf8JsonWriter writer)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                writer.WriteStartObject();
                var members = value.EnumerateObject().Select(member => (member.Name, member.Value));
                foreach (var (name, part) in members.OrderBy(member => member.Name, StringComparer.Ordinal))
                {
                    writer.WritePropertyName(name);
                    Write(part, TypeOfPart(type, name), writer);
                }

                writer.WriteEndObject();
                break;
            case JsonValueKind.Array:
                WriteArray(value, type, writer);
                break;
            case JsonValueKind.Number when value.GetRawText() is var text && text.Contains('.', StringComparison.Ordinal)
                && !text.AsSpan().ContainsAny('e', 'E'):
                writer.WriteRawValue(text.TrimEnd('0').TrimEnd('.'));
                break;
            default:
                value.WriteTo(writer);
                break;
        }
    }

    private static void WriteArray(JsonElement array, JsonTypeInfo? type, Utf8JsonWriter writer)
    {
        var itemType = TypeOfPart(type, name: null);
        writer.WriteStartArray();
        // It is the only set without a fixed order that a command may contain.
        if (type is { Type.IsGenericType: true } && type.Type.GetGenericTypeDefinition() == typeof(HashSet<>))
        {
            var items = array.EnumerateArray().Select(item => Encoding.UTF8.GetString(Canonical(item, itemType)));
            foreach (var item in items.Order(StringComparer.Ordinal))
                writer.WriteRawValue(item);
        }
        else
        {
            foreach (var item in array.EnumerateArray())
                Write(item, itemType, writer);
        }

        writer.WriteEndArray();
    }

    /// <summary>The type of a member or an element; null if it is unknown.</summary>
    /// <remarks>Stored fingerprints depend on its exception for a type without JSON, so even a number's type is looked up.</remarks>
    private static JsonTypeInfo? TypeOfPart(JsonTypeInfo? type, string? name)
    {
        var part = type is null ? null : type.ElementType ?? TypeOfMember(type, name) ?? TypeInSubtypes(type, name);
        return part is null ? null : RecordTypes.ContractOf(part, type!.Options);
    }

    private static Type? TypeInSubtypes(JsonTypeInfo type, string? name) => type.PolymorphismOptions?.DerivedTypes
        .Select(one => TypeOfMember(type.Options.GetTypeInfo(one.DerivedType), name))
        .FirstOrDefault(part => part is not null);

    private static Type? TypeOfMember(JsonTypeInfo type, string? name) =>
        type.Properties.FirstOrDefault(member => member.Name == name && member.CustomConverter is null)?.PropertyType;
}
