using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>
/// Tells the functions of an index apart by their keys for some invented rows, since their code differs between compilers. The rows are
/// part of typed format 6.
/// </summary>
internal static class IndexProbe
{
    // Each member takes this many values, so that a function that depends on an enum meets its cases.
    private const int Rows = 8;
    private const int MaxDepth = 4;

    public static string DigestOf(StoredIndex index, Type row, int version)
    {
        var checksum = 0u;
        for (var number = 0; number < Rows; number++)
            checksum = Checksum.Append(checksum, Encoding.ASCII.GetBytes($"{KeysOf(index, row, version, number)};"));
        return checksum.ToString("x8", CultureInfo.InvariantCulture);
    }

    private static string KeysOf(StoredIndex index, Type row, int version, int number)
    {
        try
        {
            var json = new ArrayBufferWriter<byte>();
            using (var writer = new Utf8JsonWriter(json))
                new Inventor(writer, version, number).Write(row, place: 0);
            var keys = index.Declaration.KeysOf(JsonSerializer.Deserialize(json.WrittenSpan, TypedJson.In(version).GetTypeInfo(row))!)
                .Take(StoredIndex.MaxKeysOfRow).OfType<object>().Where(key => !index.KeyFormat.HasNullPart(key))
                .Select(key => Convert.ToHexString(index.KeyFormat.BytesOf([], key)));
            return string.Join(' ', keys.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));
        }
        catch (Exception exception) when (!RuleFailures.IsOfMachine(exception))
        {
            // A constructor or the function rejects the row, on all replicas alike.
            return "?";
        }
    }

    /// <summary>Writes a row in which each value follows from the names of the members that lead to it.</summary>
    private sealed class Inventor(Utf8JsonWriter writer, int version, int number)
    {
        public void Write(Type type, uint place)
        {
            var json = RecordTypes.ContractOf(type, TypedJson.In(version));
            var seed = (int)(place % 9973) + number;
            if (json.Kind == JsonTypeInfoKind.Object)
                WriteRecord(json, place, seed);
            else if (RecordTypes.ElementTypeOf(json) is { } element)
                WriteCollection(json, element, place);
            else
                JsonSerializer.Serialize(writer, ValueOf(json.Type, seed), json);
        }

        private void WriteRecord(JsonTypeInfo json, uint place, int seed)
        {
            if (writer.CurrentDepth >= MaxDepth)
            {
                writer.WriteNullValue();
                return;
            }

            writer.WriteStartObject();
            var type = json.Type;
            if (json.PolymorphismOptions is { DerivedTypes: var subtypes } options)
            {
                var subtype = subtypes[seed % subtypes.Count];
                writer.WritePropertyName(options.TypeDiscriminatorPropertyName);
                JsonSerializer.Serialize(writer, subtype.TypeDiscriminator);
                type = subtype.DerivedType;
            }

            foreach (var member in RecordTypes.MembersOf(type, version))
            {
                writer.WritePropertyName(member.Name);
                Write(member.PropertyType, Checksum.Append(place, Encoding.UTF8.GetBytes(member.Name)));
            }

            writer.WriteEndObject();
        }

        private void WriteCollection(JsonTypeInfo json, Type element, uint place)
        {
            if (json.KeyType is not null || json.Type.GenericTypeArguments.Length == 2)
            {
                writer.WriteRawValue("{}");
                return;
            }

            writer.WriteStartArray();
            for (byte i = 0; i < 2 && writer.CurrentDepth < MaxDepth; i++)
                Write(element, Checksum.Append(place, [i]));
            writer.WriteEndArray();
        }

        private object? ValueOf(Type type, int seed) => Type.GetTypeCode(type) switch
        {
            _ when type.IsEnum => TypedJson.ValuesOf(type, version).ToList() is [_, ..] all ? all[seed % all.Count].GetValue(null) : null,
            TypeCode.String => string.Create(CultureInfo.InvariantCulture, $" Ab{seed}@Cd{seed}.eF "),
            TypeCode.Boolean => seed % 2 == 0,
            TypeCode.Char or TypeCode.SByte or TypeCode.Byte => Convert.ChangeType(65 + (seed % 58), type, CultureInfo.InvariantCulture),
            >= TypeCode.Int16 and <= TypeCode.Decimal => Convert.ChangeType(seed, type, CultureInfo.InvariantCulture),
            _ when type == typeof(Guid) => new Guid(seed, 1, 2, new byte[8]),
            _ when type == typeof(DateTimeOffset) => DateTimeOffset.FromUnixTimeSeconds(1_700_000_000 + (seed * 100_003L)),
            _ when type == typeof(DateOnly) => DateOnly.FromDayNumber(738_000 + seed),
            _ when type == typeof(TimeOnly) => new TimeOnly(seed % 24, seed % 59),
            _ when type == typeof(TimeSpan) => TimeSpan.FromMinutes(seed),
            _ when type == typeof(byte[]) => OwnKeys.BytesOf(seed),
            _ => TypedJson.ZeroOf(type),
        };
    }
}
