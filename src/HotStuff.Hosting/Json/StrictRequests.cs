using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using HotStuff.Typed;

namespace HotStuff.Hosting;

/// <summary>
/// Makes a host read requests and their parts as strictly as <see cref="TypedJson.Align"/> reads all types. Otherwise it would fill in a
/// zero for a misspelled property, and the replicas would see a complete request.
/// </summary>
internal sealed class StrictRequests : IJsonTypeInfoResolver
{
    private readonly IJsonTypeInfoResolver _plain;
    private readonly bool _hasFields;
    private readonly Lazy<JsonSerializerOptions> _withOffsets;

    private StrictRequests(JsonSerializerOptions web)
    {
        _plain = web.TypeInfoResolver is null
            ? new DefaultJsonTypeInfoResolver()
            : JsonTypeInfoResolver.Combine([.. web.TypeInfoResolverChain]);
        _hasFields = web.IncludeFields;
        _withOffsets = new(() => new(web) { Converters = { new OffsetConverter() } });
    }

    public static void AddTo(JsonSerializerOptions web)
    {
        web.TypeInfoResolver = new StrictRequests(web);
        // Neither can be set for single types.
        web.AllowDuplicateProperties = false;
        web.IncludeFields = true;
        // With the default depths, one member's deep row would fail the other members' routes that return it.
        web.MaxDepth = Math.Max(web.MaxDepth, TypedJson.MaxResponseDepth);
    }

    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options)
    {
        var contract = _plain.GetTypeInfo(type, options);
        if (contract?.Kind != JsonTypeInfoKind.Object)
            return contract;
        if (RequestTypes.IsRequestOrPart(type))
            Tighten(contract);
        else if (!_hasFields)
            contract.Properties.Where(IsPlainField).ToList().ForEach(field => contract.Properties.Remove(field));
        return contract;
    }

    private static bool IsPlainField(JsonPropertyInfo member) =>
        member.AttributeProvider is FieldInfo field && !field.IsDefined(typeof(JsonIncludeAttribute));

    private static bool HasTime(Type type) =>
        type == typeof(DateTimeOffset) || (type.IsArray ? HasTime(type.GetElementType()!) : type.GenericTypeArguments.Any(HasTime));

    private void Tighten(JsonTypeInfo contract)
    {
        var options = contract.Options;
        if (!contract.Properties.Any(member => member.IsExtensionData))
            contract.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
        // OpenAPI wraps this resolver, and would give a property with a converter an empty schema.
        var needsOffsets = options.TypeInfoResolverChain.Contains(this) && !options.Converters.Any(one => one is OffsetConverter);
        foreach (var member in contract.Properties)
        {
            if (member.AssociatedParameter is { HasDefaultValue: false, IsMemberInitializer: false })
            {
                // Only a property with a setter can be required. The constructor still gets the value.
                member.Set ??= (_, _) => { };
                member.IsRequired = true;
            }

            if (needsOffsets && member.CustomConverter is null && HasTime(member.PropertyType))
            {
                member.CustomConverter = (JsonConverter?)Activator.CreateInstance(
                    typeof(WithOptions<>).MakeGenericType(member.PropertyType), _withOffsets.Value);
            }
        }

        TypedJson.RequireValues(contract);
        NullElements.RejectInProperties(contract);
    }

    private sealed class WithOptions<T>(JsonSerializerOptions own) : JsonConverter<T>
    {
        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            try
            {
                return JsonSerializer.Deserialize<T>(ref reader, own);
            }
            catch (JsonException problem)
            {
                // Its path begins at this property. A new exception gets the whole path.
                throw new JsonException(problem.Message, problem);
            }
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value, own);
    }
}
