using System.Collections.Concurrent;
using System.Reflection;
using System.Text;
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
    private static readonly ConcurrentDictionary<JsonTypeInfo, Element?> Elements = new();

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

        return ProblemIn(request, type, Annotation.Unknown) is { } problem ? $"${problem}" : null;
    }

    /// <summary>Returns the rest of the path, followed by the problem.</summary>
    private static string? ProblemIn(JsonElement json, JsonTypeInfo type, Annotation declared)
    {
        if (json.ValueKind == JsonValueKind.Null)
            return declared.State == NullabilityState.NotNull && !type.Type.IsValueType ? " must not be null" : null;
        if (json.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
            return null;
        if (type.Kind == JsonTypeInfoKind.Object)
        {
            var subtype = RecordTypes.SubtypeOf(json, type);
            return ProblemInRecord(json, subtype, subtype == type ? declared : Annotation.Unknown);
        }

        return Elements.GetOrAdd(type, ElementOf) is { } element
            ? ProblemInElements(json, element.Type, element.Declared.In(declared))
            : null;
    }

    private static string? ProblemInElements(JsonElement collection, JsonTypeInfo type, Annotation declared)
    {
        if (collection.ValueKind == JsonValueKind.Object)
        {
            foreach (var entry in collection.EnumerateObject())
            {
                if (ProblemIn(entry.Value, type, declared) is { } problem)
                    return $"['{entry.Name}']{problem}";
            }

            return null;
        }

        var index = 0;
        foreach (var element in collection.EnumerateArray())
        {
            if (ProblemIn(element, type, declared) is { } problem)
                return Invariant($"[{index}]{problem}");
            index++;
        }

        return null;
    }

    private static string? ProblemInRecord(JsonElement record, JsonTypeInfo type, Annotation use)
    {
        foreach (var member in Members.GetOrAdd(type, MembersOf))
        {
            var declared = member.IsOfGenericType ? member.Declared.In(use) : member.Declared;
            var isNullable = member.AcceptsNull && (!member.IsOfGenericType || declared.State != NullabilityState.NotNull);
            var problem = !record.TryGetProperty(member.Utf8Name, out var value) ? (isNullable || member.HasDefault ? null : " is missing")
                : value.ValueKind == JsonValueKind.Null && isNullable ? null
                : ProblemIn(value, member.Type, declared);
            if (problem is not null)
                return $".{member.Name}{problem}";
        }

        return null;
    }

    private static Element? ElementOf(JsonTypeInfo type) => RecordTypes.ElementTypeOf(type) is { } element
        ? new Element(RecordTypes.ContractOf(element, type.Options), Annotation.OfElements(type.Type, element))
        : null;

    // Members of later versions have a converter that rejects them. Ignored ones have no accessors, and their type may have no JSON.
    private static bool IsRead(JsonPropertyInfo member) =>
        member is { CustomConverter: null, IsExtensionData: false } and not { Get: null, Set: null };

    private static Member[] MembersOf(JsonTypeInfo type) =>
    [
        .. type.Properties.Where(IsRead).Select(member => new Member(
            member.Name,
            RecordTypes.ContractOf(member.PropertyType, type.Options),
            Annotation.Of((MemberInfo)member.AttributeProvider!, type.Type),
            AcceptsNull: member.IsSetNullable,
            IsOfGenericType: ((MemberInfo)member.AttributeProvider!).DeclaringType!.IsGenericType,
            HasDefault: member.AssociatedParameter is { } parameter
                ? parameter.HasDefaultValue || TypedJson.SinceOf(member) > 1
                : member.ShouldSerialize is not null)),
    ];

    private sealed record Element(JsonTypeInfo Type, Annotation Declared);

    /// <summary>The serializer accepts null for a type parameter. Only the use of its type says whether that is right.</summary>
    private sealed record Member(
        string Name, JsonTypeInfo Type, Annotation Declared, bool AcceptsNull, bool IsOfGenericType, bool HasDefault)
    {
        public byte[] Utf8Name { get; } = Encoding.UTF8.GetBytes(Name);
    }
}
