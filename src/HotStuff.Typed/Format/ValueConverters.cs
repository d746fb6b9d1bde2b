using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace HotStuff.Typed;

/// <summary>Converts the types that System.Text.Json would read differently in two binaries, or on two machines.</summary>
internal sealed class ValueConverters(int version) : JsonConverterFactory
{
    public static bool SortsOrdinally(Type type) => type == typeof(ImmutableSortedSet<string>)
        || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ImmutableSortedDictionary<,>)
            && type.GenericTypeArguments[0] == typeof(string));

    public override bool CanConvert(Type typeToConvert) => typeToConvert.IsEnum || SortsOrdinally(typeToConvert);

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) => (JsonConverter)(
        typeToConvert.IsEnum ? Activator.CreateInstance(typeof(Names<>).MakeGenericType(typeToConvert), version)!
        : typeToConvert.GenericTypeArguments is [_, var value] ? Activator.CreateInstance(typeof(OrdinalKeys<>).MakeGenericType(value))!
        : new OrdinalSet());

    /// <summary>
    /// Serializes an enum by name, and allows only the values of one version. A flags enum is serialized as a number, restricted to that
    /// version's bits.
    /// </summary>
    private sealed class Names<T> : JsonConverter<T>
        where T : struct, Enum
    {
        private readonly Dictionary<string, T> _values = new(StringComparer.Ordinal);
        private readonly Dictionary<T, string> _names = [];
        private readonly bool _isFlags = typeof(T).IsDefined(typeof(FlagsAttribute), inherit: false);
        private readonly long _bits;

        public Names(int version)
        {
            foreach (var field in TypedJson.ValuesOf(typeof(T), version))
            {
                var value = _values[field.Name] = (T)field.GetValue(null)!;
                _names.TryAdd(value, field.Name);
                _bits |= _isFlags ? BitsOf(value) : 0;
            }
        }

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            _isFlags ? (T)Enum.ToObject(typeof(T), Known(reader.GetInt64())) : ReadAsPropertyName(ref reader, typeToConvert, options);

        public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            _values.TryGetValue(reader.GetString() ?? "", out var value) ? value : throw Unknown(reader.GetString());

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            if (_isFlags)
                writer.WriteNumberValue(Known(BitsOf(value)));
            else
                writer.WriteStringValue(NameOf(value));
        }

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WritePropertyName(NameOf(value));

        private static long BitsOf(T value) => Convert.ToInt64(value, CultureInfo.InvariantCulture);

        private static JsonException Unknown(object? value) => new($"{typeof(T).Name} has no value {value} in this version of the rules.");

        private long Known(long bits) => (bits & ~_bits) == 0 ? bits : throw Unknown(bits);

        private string NameOf(T value) => _names.GetValueOrDefault(value) ?? throw Unknown(value);
    }

    // The default comparer of strings depends on the machine's culture.
    private sealed class OrdinalSet : JsonConverter<ImmutableSortedSet<string>>
    {
        public override ImmutableSortedSet<string> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<string[]>(ref reader, options)!.ToImmutableSortedSet(StringComparer.Ordinal);

        public override void Write(Utf8JsonWriter writer, ImmutableSortedSet<string> value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize<IEnumerable<string>>(writer, value.WithComparer(StringComparer.Ordinal), options);
    }

    private sealed class OrdinalKeys<T> : JsonConverter<ImmutableSortedDictionary<string, T>>
    {
        public override ImmutableSortedDictionary<string, T> Read(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<Dictionary<string, T>>(ref reader, options)!.ToImmutableSortedDictionary(StringComparer.Ordinal);

        public override void Write(Utf8JsonWriter writer, ImmutableSortedDictionary<string, T> value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize<IReadOnlyDictionary<string, T>>(writer, value.WithComparers(StringComparer.Ordinal), options);
    }
}

/// <summary>
/// Rejects a time without an offset, which each machine would read in its own time zone, and the hour 24, which .NET 10 does not read.
/// </summary>
internal sealed class OffsetConverter : JsonConverter<DateTimeOffset>
{
    private static readonly JsonConverter<DateTimeOffset> Default = System.Text.Json.Serialization.Metadata.JsonMetadataServices
        .DateTimeOffsetConverter;

    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        // A stored time needs no string.
        if (reader is { TokenType: JsonTokenType.String, ValueIsEscaped: false, ValueSpan: [.., (byte)'+', _, _, (byte)':', _, _] }
            && reader.ValueSpan.IndexOf("T24"u8) < 0 && reader.TryGetDateTimeOffset(out var time))
        {
            return time;
        }

        Check(reader.GetString());
        return reader.GetDateTimeOffset();
    }

    public override DateTimeOffset ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        Check(reader.GetString());
        return Default.ReadAsPropertyName(ref reader, typeToConvert, options);
    }

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value);

    public override void WriteAsPropertyName(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
        Default.WriteAsPropertyName(writer, value, options);

    public static bool HasOffset([NotNullWhen(true)] string? time) =>
        time?.IndexOf('T', StringComparison.Ordinal) is > 0 and var start && time.AsSpan(start).ContainsAny("Z+-");

    private static void Check(string? time)
    {
        if (!HasOffset(time))
            throw new JsonException("A time needs its offset, such as Z.");
        if (time.Contains("T24", StringComparison.Ordinal))
            throw new JsonException("A time's hour must be below 24.");
    }
}
