using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using HotStuff.Typed;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.ModelBinding;

namespace HotStuff.Hosting;

/// <summary>Makes a web API reject null in a collection whose elements are not nullable. System.Text.Json checks only properties.</summary>
internal sealed class NullElements(IHttpContextAccessor requests)
{
    private readonly ConditionalWeakTable<Endpoint, Body?> _bodies = [];

    public void RejectIn(JsonSerializerOptions web) =>
        web.TypeInfoResolver = web.TypeInfoResolver!.WithAddedModifier(RejectInBody).WithAddedModifier(type =>
        {
            // StrictRequests checks those.
            if (!RequestTypes.IsRequestOrPart(type.Type))
                RejectInProperties(type);
        });

    /// <summary>A collection's type does not say whether its elements are nullable. For a whole body, the route's parameter does.</summary>
    private void RejectInBody(JsonTypeInfo type)
    {
        if (type.Kind is not (JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary))
            return;
        type.OnDeserialized += collection =>
        {
            if (requests.HttpContext?.GetEndpoint() is { } endpoint
                && _bodies.GetValue(endpoint, BodyOf) is { } body && body.Type == type.Type && body.HasNull(collection))
            {
                throw new JsonException("The body must not contain null.");
            }
        };
    }

    private static Body? BodyOf(Endpoint endpoint)
    {
        if (BodyParameterOf(endpoint.Metadata) is not { } parameter)
            return null;
        var annotations = new NullabilityInfoContext();
        var declared = parameter.Member is PropertyInfo property ? annotations.Create(property) : annotations.Create(parameter);
        return SearchIn(declared) is { } hasNull ? new Body(Nullable.GetUnderlyingType(declared.Type) ?? declared.Type, hasNull) : null;
    }

    private static ParameterInfo? BodyParameterOf(EndpointMetadataCollection route) =>
        route.GetMetadata<ControllerActionDescriptor>() is { } action
            ? action.Parameters.OfType<ControllerParameterDescriptor>()
                .FirstOrDefault(one => one.BindingInfo?.BindingSource == BindingSource.Body)?.ParameterInfo
            : route.OfType<IParameterBindingMetadata>().Where(one => !one.HasTryParse).Select(one => one.ParameterInfo)
                .FirstOrDefault(one => route.OfType<IAcceptsMetadata>().Any(body => body.RequestType == one.ParameterType));

    public static void RejectInProperties(JsonTypeInfo type)
    {
        var annotations = new NullabilityInfoContext();
        foreach (var member in type.Properties.Where(member => member.Set is not null || member.AssociatedParameter is not null))
        {
            var declared = member.AttributeProvider switch
            {
                PropertyInfo property => annotations.Create(property),
                FieldInfo field => annotations.Create(field),
                _ => null,
            };
            var hasNull = declared is null ? null : SearchIn(declared);
            var needsValue = !type.Options.RespectNullableAnnotations && !member.IsSetNullable && !member.PropertyType.IsValueType;
            if (member is not { Get: { } get, IsExtensionData: false } || (hasNull is null && !needsValue))
                continue;
            type.OnDeserialized += record =>
            {
                var value = get(record);
                if (value is null ? needsValue : hasNull?.Invoke(value) == true)
                    throw new JsonException($"'{member.Name}' must not {(value is null ? "be" : "contain")} null.");
            };
        }
    }

    /// <summary>Null unless the type is a collection that can contain a forbidden null, at any depth.</summary>
    private static Func<object, bool>? SearchIn(NullabilityInfo declared)
    {
        var type = Nullable.GetUnderlyingType(declared.Type) ?? declared.Type;
        var element = declared.ElementType ?? declared.GenericTypeArguments.LastOrDefault();
        if (element is null || !type.IsAssignableTo(typeof(IEnumerable)))
            return null;
        var (isForbidden, inner) = (element is { ReadState: NullabilityState.NotNull, Type.IsValueType: false }, SearchIn(element));
        if (!isForbidden && inner is null)
            return null;
        // An uninitialized ImmutableArray cannot be enumerated.
        var uninitialized = TypedJson.ZeroOf(type);
        return collection => !collection.Equals(uninitialized)
            && ((collection as IDictionary)?.Values ?? (IEnumerable)collection).Cast<object?>()
                .Any(item => item is null ? isForbidden : inner?.Invoke(item) == true);
    }

    private sealed record Body(Type Type, Func<object, bool> HasNull);
}
