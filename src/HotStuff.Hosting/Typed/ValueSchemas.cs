using System.Collections.Immutable;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using HotStuff.Typed;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace HotStuff.Hosting;

/// <summary>Describes the types that the replicas' converters read. OpenAPI gives a type with a custom converter an empty schema.</summary>
internal sealed class ValueSchemas : IOpenApiSchemaTransformer
{
    public Task TransformAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellationToken)
    {
        // Client generators have no type for "number or string", and quoted numbers are only tolerated.
        if ((schema.Type & (JsonSchemaType.Integer | JsonSchemaType.Number)) > 0 && !MayWriteText(context))
            (schema.Type, schema.Pattern) = (schema.Type & ~JsonSchemaType.String, null);
        if (schema.Type is not null)
            return Task.CompletedTask;
        var inner = Nullable.GetUnderlyingType(context.JsonTypeInfo.Type);
        Describe(inner ?? context.JsonTypeInfo.Type, schema);
        // An enum's schema is shared by its nullable and other uses.
        if (inner is { IsEnum: false } && schema.Type is not null)
            schema.Type |= JsonSchemaType.Null;
        return Task.CompletedTask;
    }

    private static bool MayWriteText(OpenApiSchemaTransformerContext context)
    {
        var (member, options) = (context.JsonPropertyInfo, context.JsonTypeInfo.Options);
        var declared = member is null ? null : member.NumberHandling ?? options.GetTypeInfo(member.DeclaringType).NumberHandling;
        return (declared ?? options.NumberHandling) > JsonNumberHandling.AllowReadingFromString;
    }

    private static void Describe(Type type, OpenApiSchema schema)
    {
        if (type == typeof(DateTimeOffset))
        {
            schema.Type = JsonSchemaType.String;
            schema.Format = "date-time";
        }
        else if (type == typeof(ImmutableSortedSet<string>))
        {
            schema.Type = JsonSchemaType.Array;
            schema.Items = new OpenApiSchema { Type = JsonSchemaType.String };
        }
        else if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ImmutableSortedDictionary<,>))
        {
            schema.Type = JsonSchemaType.Object;
        }
        else if (type.IsEnum && type.IsDefined(typeof(FlagsAttribute), inherit: false))
        {
            schema.Type = JsonSchemaType.Integer;
        }
        else if (type.IsEnum)
        {
            schema.Type = JsonSchemaType.String;
            schema.Enum = [.. TypedJson.ValuesOf(type, TypedJson.Latest).Select(value => JsonValue.Create(value.Name))];
        }
    }
}
