using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>
/// Makes a web API treat the parameters of a struct's constructor like those of a class. System.Text.Json skips that constructor and calls
/// the setters, so it knows neither which properties are optional, nor their defaults.
/// </summary>
internal static class StructParameters
{
    public static void Respect(JsonTypeInfo type)
    {
        foreach (var parameter in SkippedIn(type))
        {
            // A generated contract passes a required property as a parameter, whose value the default would overwrite.
            if (!parameter.HasDefaultValue
                || PropertyOf(type, parameter) is not { Set: { } set, IsExtensionData: false, AssociatedParameter: null } property)
            {
                continue;
            }

            property.IsRequired = false;
            if (TypedJson.DefaultOf(parameter.ParameterType, parameter.DefaultValue) is var value
                && !Equals(value, TypedJson.ZeroOf(parameter.ParameterType)))
            {
                type.OnDeserializing = (record => set(record, value)) + type.OnDeserializing;
            }
        }
    }

    /// <summary>The parameters of the longest constructor that only takes properties; none if the serializer calls a constructor.</summary>
    private static ParameterInfo[] SkippedIn(JsonTypeInfo type) =>
        type is { Kind: JsonTypeInfoKind.Object, Type.IsValueType: true, ConstructorAttributeProvider: null }
            ? type.Type.GetConstructors().Select(constructor => constructor.GetParameters())
                .Where(parameters => parameters.All(parameter => PropertyOf(type, parameter) is not null))
                .MaxBy(parameters => parameters.Length) ?? []
            : [];

    private static JsonPropertyInfo? PropertyOf(JsonTypeInfo type, ParameterInfo parameter) => type.Properties.FirstOrDefault(property =>
        property.PropertyType == parameter.ParameterType
        && string.Equals((property.AttributeProvider as MemberInfo)?.Name, parameter.Name, StringComparison.OrdinalIgnoreCase));
}
