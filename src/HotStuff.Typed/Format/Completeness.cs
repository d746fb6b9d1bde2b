using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using static System.FormattableString;

namespace HotStuff.Typed;

/// <summary>
/// Finds what System.Text.Json accepts in a request, although the rules would get a value that the caller never meant: a missing property
/// that has a setter, or a null element. The texts are part of the response, so they must never change.
/// </summary>
internal static class Completeness
{
    private static readonly ConcurrentDictionary<JsonTypeInfo, Member[]> Members = new();

    public static string? Problem(ReadOnlySpan<byte> json, JsonTypeInfo type)
    {
        // A JsonElement takes any bytes.
        if (!Utf8.IsValid(json))
            return "its text is not UTF-8";
        JsonElement request;
        try
        {
            request = JsonElement.Parse(json, new() { MaxDepth = TypedJson.MaxRowDepth });
        }
        catch (JsonException)
        {
            return Invariant($"its JSON has more than {TypedJson.MaxRowDepth} levels");
        }

        return ProblemIn(request, type, declared: null) is { } problem ? $"${problem}" : null;
    }

    /// <summary>Returns the rest of the path, followed by the problem.</summary>
    private static string? ProblemIn(JsonElement json, JsonTypeInfo type, NullabilityInfo? declared)
    {
        if (json.ValueKind == JsonValueKind.Null)
            return declared is { ReadState: NullabilityState.NotNull, Type.IsValueType: false } ? " must not be null" : null;
        if (json.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
            return null;
        if (type.Kind == JsonTypeInfoKind.Object)
            return ProblemInRecord(json, SubtypeOf(json, type), declared);

        // A collection with a converter of its own has no element type.
        var element = ValueConverters.SortsOrdinally(type.Type) ? type.Type.GenericTypeArguments[^1] : type.ElementType;
        if (element is null)
            return null;
        var ofElements = declared?.ElementType ?? declared?.GenericTypeArguments.LastOrDefault(argument => argument.Type == element);
        return ProblemInElements(json, TypeOf(element, type.Options), ofElements);
    }

    private static string? ProblemInElements(JsonElement collection, JsonTypeInfo type, NullabilityInfo? declared)
    {
        if (collection.ValueKind == JsonValueKind.Object)
        {
            return collection.EnumerateObject()
                .Select(entry => ProblemIn(entry.Value, type, declared) is { } problem ? $"['{entry.Name}']{problem}" : null)
                .FirstText();
        }

        return collection.EnumerateArray()
            .Select((element, index) => ProblemIn(element, type, declared) is { } problem ? Invariant($"[{index}]{problem}") : null)
            .FirstText();
    }

    private static string? ProblemInRecord(JsonElement record, JsonTypeInfo type, NullabilityInfo? declared)
    {
        // Only the place where a tuple is used says whether its parts are nullable.
        var parts = type.Type.IsAssignableTo(typeof(ITuple)) ? declared?.GenericTypeArguments : null;
        foreach (var (index, member) in Members.GetOrAdd(type, MembersOf).Index())
        {
            var part = parts?.ElementAtOrDefault(index);
            var isNullable = part is null ? member.IsNullable : part.ReadState != NullabilityState.NotNull;
            var problem = !record.TryGetProperty(member.Name, out var value) ? (isNullable || member.HasDefault ? null : " is missing")
                : value.ValueKind == JsonValueKind.Null && isNullable ? null
                : ProblemIn(value, member.Type, part ?? member.Declared);
            if (problem is not null)
                return $".{member.Name}{problem}";
        }

        return null;
    }

    private static JsonTypeInfo SubtypeOf(JsonElement record, JsonTypeInfo type) =>
        type.PolymorphismOptions is { } subtypes && record.TryGetProperty(subtypes.TypeDiscriminatorPropertyName, out var name)
            ? TypeOf(RecordTypes.SubtypeNamed(name.ToString(), type), type.Options)
            : type;

    private static JsonTypeInfo TypeOf(Type part, JsonSerializerOptions options) =>
        options.GetTypeInfo(Nullable.GetUnderlyingType(part) ?? part);

    // Members of later versions have a converter that rejects them. The serializer itself checks the parameters of a constructor.
    private static Member[] MembersOf(JsonTypeInfo type) =>
    [
        .. type.Properties.Where(member => member is { CustomConverter: null, IsExtensionData: false }).Select(member => new Member(
            member.Name,
            TypeOf(member.PropertyType, type.Options),
            member.AttributeProvider is PropertyInfo property
                ? new NullabilityInfoContext().Create(property)
                : new NullabilityInfoContext().Create((FieldInfo)member.AttributeProvider!),
            member.IsSetNullable,
            HasDefault: member.AssociatedParameter is not null || member.ShouldSerialize is not null)),
    ];

    private sealed record Member(string Name, JsonTypeInfo Type, NullabilityInfo Declared, bool IsNullable, bool HasDefault);
}
