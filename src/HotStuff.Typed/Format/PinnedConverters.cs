using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>Rejects the versions that .NET 10 rejects and .NET 11 reads, such as "+1.2".</summary>
internal sealed class VersionConverter : JsonConverter<Version>
{
    private const int MaxJsonBytes = 258;

    public override Version Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetString() is [>= '0' and <= '9', .., >= '0' and <= '9'] text && reader.ValueSpan.Length <= MaxJsonBytes
        && Version.TryParse(text, out var version)
            ? version
            : throw new JsonException();

    public override Version ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Read(ref reader, typeToConvert, options);

    public override void Write(Utf8JsonWriter writer, Version value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());

    public override void WriteAsPropertyName(Utf8JsonWriter writer, Version value, JsonSerializerOptions options) =>
        writer.WritePropertyName(value.ToString());
}

/// <summary>Fills an ICollection that is also an IReadOnlySet, as .NET 10 does. .NET 11 takes it for a set that cannot be read.</summary>
internal sealed class FillableSets : JsonConverterFactory
{
    public override bool CanConvert(Type typeToConvert) =>
        ElementOf(typeToConvert, typeof(IReadOnlySet<>)) is not null && ElementOf(typeToConvert, typeof(ICollection<>)) is not null
        && (ElementOf(typeToConvert, typeof(ISet<>)) ?? ElementOf(typeToConvert, typeof(IList<>))) is null
        && !typeToConvert.IsDefined(typeof(JsonConverterAttribute), inherit: false);

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        (JsonConverter)typeof(FillableSets).GetMethod(nameof(AsCollection))!
            .MakeGenericMethod(typeToConvert, ElementOf(typeToConvert, typeof(ICollection<>))!).Invoke(null, [options])!;

    public static JsonConverter AsCollection<TSet, T>(JsonSerializerOptions options)
        where TSet : ICollection<T> => JsonMetadataServices.CreateICollectionInfo<TSet, T>(options, new()).Converter;

    private static Type? ElementOf(Type type, Type contract) =>
        Array.Find(type.GetInterfaces(), one => one.IsGenericType && one.GetGenericTypeDefinition() == contract)?.GenericTypeArguments[0];
}
