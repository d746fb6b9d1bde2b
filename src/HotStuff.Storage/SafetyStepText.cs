using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Storage;

/// <summary>A <see cref="SafetyStep"/> as a line of JSON: views, epochs and replicas are numbers, blocks are hexadecimal.</summary>
internal static class SafetyStepText
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        IgnoreReadOnlyProperties = true,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { NameSteps } },
        Converters =
        {
            new Number<View>(number => new View(number), view => view.Number),
            new Number<Epoch>(number => new Epoch(number), epoch => epoch.Number),
            new Number<ReplicaId>(number => new ReplicaId(checked((int)number)), replica => replica.Index),
            new BlockConverter(),
            new JsonStringEnumConverter(JsonNamingPolicy.CamelCase, allowIntegerValues: false),
        },
    };

    public static string Encode(SafetyStep step) => JsonSerializer.Serialize(step, Options);

    public static SafetyStep? TryDecode(string line)
    {
        try
        {
            return JsonSerializer.Deserialize<SafetyStep>(line, Options) is { } step && IsComplete(step) ? step : null;
        }
        catch (Exception exception) when (exception is JsonException or FormatException or OverflowException
            or NotSupportedException or ArgumentException or InvalidOperationException)
        {
            return null;
        }
    }

    private static bool IsComplete(SafetyStep step) => step switch
    {
        SafetyStep.Started { Members: var validators } => validators is { IsDefaultOrEmpty: false, Length: <= Committee.MaxSize }
            && validators.Distinct().Count() == validators.Length,
        SafetyStep.Committed committed => !committed.Blocks.IsDefaultOrEmpty,
        _ => true,
    };

    /// <summary>Adds the discriminator, as in <c>"step":"voted"</c>.</summary>
    private static void NameSteps(JsonTypeInfo type)
    {
        if (type.Type != typeof(SafetyStep))
            return;
        type.PolymorphismOptions = new JsonPolymorphismOptions { TypeDiscriminatorPropertyName = "step" };
        foreach (var step in typeof(SafetyStep).GetNestedTypes().Where(nested => nested.IsSubclassOf(typeof(SafetyStep))))
            type.PolymorphismOptions.DerivedTypes.Add(new JsonDerivedType(step, JsonNamingPolicy.CamelCase.ConvertName(step.Name)));
    }

    private sealed class Number<T>(Func<long, T> read, Func<T, long> write) : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => read(reader.GetInt64());

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WriteNumberValue(write(value));
    }

    private sealed class BlockConverter : JsonConverter<BlockId>
    {
        public override BlockId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var bytes = Convert.FromHexString(reader.GetString() ?? "");
            return bytes.Length == Digest.Size ? new BlockId(new Digest(bytes)) : throw new JsonException("not a block");
        }

        public override void Write(Utf8JsonWriter writer, BlockId value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Hash.ToString());
    }
}
