using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>
/// Makes an optional <see cref="ImmutableArray{T}"/> usable. The only default value that C# allows for it throws when it is enumerated.
/// </summary>
internal static class AbsentLists
{
    private interface IValues
    {
        object Uninitialized { get; }

        object Empty { get; }

        object Marker { get; }
    }

    /// <summary>An empty list that equals no other, and stands for an absent one; null if the member is no optional list.</summary>
    public static object? MarkerOf(JsonPropertyInfo member) => ValuesOf(member)?.Marker;

    /// <summary>Replaces the absent lists of each record that is read.</summary>
    /// <param name="type">The record's contract.</param>
    /// <param name="staysAbsent">
    /// Whether to use the marker, so that a client can pass the record on to rules that lack the member. Replicas never use it, because
    /// their bytes must not depend on the identity of an array.
    /// </param>
    public static void ReadAsEmpty(JsonTypeInfo type, bool staysAbsent)
    {
        foreach (var member in type.Properties)
        {
            if (ValuesOf(member) is not { } values || member.Get is not { } get || SetterOf(member) is not { } set)
                continue;
            Action<object> fill = record =>
            {
                if (values.Uninitialized.Equals(get(record)))
                    set(record, staysAbsent ? values.Marker : values.Empty);
            };
            type.OnDeserialized = fill + type.OnDeserialized;
        }
    }

    /// <summary>For a web API, which also writes records that its own code has constructed.</summary>
    public static void WriteAsEmpty(JsonTypeInfo type)
    {
        foreach (var member in type.Properties)
        {
            if (ValuesOf(member) is not { } values || member.Get is not { } get)
                continue;
            member.Get = record => get(record) is var list && values.Uninitialized.Equals(list) ? values.Empty : list;
            // System.Text.Json reports null as the default, fails to write that into a schema, and so fails the whole OpenAPI document.
            FieldOf(typeof(JsonParameterInfo), nameof(JsonParameterInfo.DefaultValue))?.SetValue(member.AssociatedParameter, values.Empty);
        }
    }

    private static IValues? ValuesOf(JsonPropertyInfo member) =>
        member is { AssociatedParameter.HasDefaultValue: true, PropertyType: { IsGenericType: true } type }
        && type.GetGenericTypeDefinition() == typeof(ImmutableArray<>)
            ? (IValues)Activator.CreateInstance(typeof(Values<>).MakeGenericType(type.GenericTypeArguments))!
            : null;

    // A contract has no setter for a read-only field, or for a property whose setter is private or missing.
    private static Action<object, object?>? SetterOf(JsonPropertyInfo member) => member.AttributeProvider switch
    {
        FieldInfo field => field.SetValue,
        PropertyInfo { CanWrite: true } property => property.SetValue,
        PropertyInfo property when FieldOf(property.DeclaringType!, property.Name) is { } field => field.SetValue,
        _ => null,
    };

    private static FieldInfo? FieldOf(Type type, string property) =>
        type.GetField($"<{property}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic);

    private sealed class Values<T> : IValues
    {
        private static readonly object Shared = ImmutableCollectionsMarshal.AsImmutableArray(GC.AllocateArray<T>(0));

        public object Uninitialized { get; } = default(ImmutableArray<T>);

        public object Empty { get; } = ImmutableArray<T>.Empty;

        public object Marker => Shared;
    }
}
