using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>Makes a web API reject null in a collection whose elements are not nullable. System.Text.Json checks only properties.</summary>
internal static class NullElements
{
    public static void Reject(JsonTypeInfo type)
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
            if (member is not { Get: { } get, IsExtensionData: false } || declared is null || SearchIn(declared) is not { } hasNull)
                continue;
            type.OnDeserialized += record =>
            {
                if (get(record) is { } collection && hasNull(collection))
                    throw new JsonException($"'{member.Name}' must not contain null.");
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
}
