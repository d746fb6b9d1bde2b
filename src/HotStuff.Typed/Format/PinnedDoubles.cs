using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>
/// Writes the doubles ±2^-25 and ±2^-958 as .NET 10 does, with a digit less. It edits the finished JSON, because a converter for doubles
/// would switch off [JsonNumberHandling]. Only the types tell these numbers from a string or a JsonElement with the same text.
/// </summary>
internal static class PinnedDoubles
{
    public static byte[] Shorten(byte[] written, int start, JsonTypeInfo type)
    {
        if (!HasLongText(written.AsSpan(start)))
            return written;
        using var document = JsonDocument.Parse(written.AsMemory(start), new() { MaxDepth = TypedJson.MaxResponseDepth });
        var (result, copied) = (new ArrayBufferWriter<byte>(written.Length), 0);
        Visit(document.RootElement, type.Type);
        return [.. result.WrittenSpan, .. written.AsSpan(copied)];

        void Visit(JsonElement json, Type? declared)
        {
            if (declared is null)
                return;
            var contract = RecordTypes.SubtypeOf(json, RecordTypes.ContractOf(declared, type.Options));
            var element = RecordTypes.ElementTypeOf(contract);
            if (contract.Type == typeof(double))
            {
                DropDigit(JsonMarshal.GetRawUtf8Value(json));
            }
            else if (json.ValueKind == JsonValueKind.Array)
            {
                foreach (var item in json.EnumerateArray())
                    Visit(item, element);
            }
            else if (json.ValueKind == JsonValueKind.Object)
            {
                foreach (var member in json.EnumerateObject())
                {
                    if (contract.KeyType == typeof(double))
                        DropDigit(JsonMarshal.GetRawUtf8PropertyName(member));
                    // A polymorphic list is an object with its elements in $values.
                    Visit(member.Value, contract.Kind == JsonTypeInfoKind.Enumerable ? contract.Type : element ?? TypeOf(member, contract));
                }
            }
        }

        void DropDigit(ReadOnlySpan<byte> number)
        {
            if (!HasLongText(number) || !written.Overlaps(number, out var offset))
                return;
            var exponent = offset + number.IndexOf((byte)'E');
            result.Write(written.AsSpan(copied..(exponent - 1)));
            copied = exponent;
        }
    }

    private static bool HasLongText(ReadOnlySpan<byte> json) =>
        json.IndexOf("2.9802322387695312E-08"u8) >= 0 || json.IndexOf("4.1045368012983762E-289"u8) >= 0;

    private static Type? TypeOf(JsonProperty member, JsonTypeInfo record) =>
        record.Properties.FirstOrDefault(one => member.NameEquals(one.Name))?.PropertyType;
}
