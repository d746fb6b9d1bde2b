using HotStuff.Typed;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace HotStuff.Hosting;

/// <summary>Corrects the schemas of records, which OpenAPI derives from the strict options for reading requests.</summary>
internal sealed class RecordSchemas : IOpenApiSchemaTransformer
{
    public Task TransformAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellationToken)
    {
        var type = context.JsonTypeInfo.Type;
        // Problems have extensions, and later versions add properties to results.
        if (!RequestTypes.IsRequest(type))
            schema.AdditionalPropertiesAllowed = true;
        if (schema.Properties is not { } properties)
            return Task.CompletedTask;

        if (type.IsAssignableTo(typeof(IUserRequest)) && properties.FirstOrDefault(IsUser).Value is OpenApiSchema user)
            user.ReadOnly = true;
        if (type == typeof(ProblemDetails))
        {
            properties["code"] = new OpenApiSchema { Type = JsonSchemaType.String, Description = "The name of the refusal or failure." };
            properties["mayHaveRun"] = new OpenApiSchema
            {
                Type = JsonSchemaType.Boolean,
                Description = "Whether the command may have run. If so, repeat the request with the same Idempotency-Key.",
            };
        }

        return Task.CompletedTask;
    }

    private static bool IsUser(KeyValuePair<string, IOpenApiSchema> property) =>
        property.Key.Equals(nameof(IUserRequest.User), StringComparison.OrdinalIgnoreCase);
}
