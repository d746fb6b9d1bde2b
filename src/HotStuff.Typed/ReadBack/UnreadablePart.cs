using System.Reflection;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace HotStuff.Typed;

/// <summary>Finds the innermost part of a row that cannot be read. Each level reads its bytes again, so the search is bounded.</summary>
internal static class UnreadablePart
{
    private const int MaxDepth = 8;
    private const int ExtraBytes = 64 * 1024;

    public static string Describe(ReadOnlySpan<byte> json, StoredType type, Exception failure, bool isSecret)
    {
        using var document = JsonDocument.Parse(json.ToArray());
        return Describe(document.RootElement, type, failure, isSecret, MaxDepth, json.Length + ExtraBytes);
    }

    private static string Describe(JsonElement json, StoredType declared, Exception failure, bool isSecret, int depth, int budget)
    {
        var type = SubtypeOf(json, declared);
        foreach (var part in PartsOf(json, type).Where(part => !part.Type.IsAlwaysSafe && part.Json.ValueKind != JsonValueKind.Null))
        {
            var bytes = JsonMarshal.GetRawUtf8Value(part.Json);
            budget -= bytes.Length;
            if (depth == 0 || budget < 0)
                break;
            if (RoundTrip.TryRead(bytes, part.Type, out _) is { } cause)
                return part.Path + Describe(part.Json, part.Type, cause, isSecret, depth - 1, budget);
        }

        if (PlainRecords.UnboundParameterOf(type.Json) is { } parameter)
            return $" cannot be read back: its constructor's parameter {parameter} needs a property of the same name and type";
        return type.Collection is null or { IsPlain: true }
            ? $" cannot be read back: {(isSecret ? $"reading it throws {failure.GetType().Name}" : failure.Message.TrimEnd('.'))}"
            : $" cannot be read back as {RecordTypes.NameOf(type.Json.Type)}: "
                + "use ImmutableArray, byte[], or an immutable sorted collection whose keys are comparable";
    }

    private static StoredType SubtypeOf(JsonElement json, StoredType type) =>
        json.ValueKind == JsonValueKind.Object && type.Json.PolymorphismOptions is { } subtypes
        && json.TryGetProperty(subtypes.TypeDiscriminatorPropertyName, out var name)
        && subtypes.DerivedTypes.FirstOrDefault(one => $"{one.TypeDiscriminator}" == $"{name}").DerivedType is { } subtype
            ? type.Other(subtype)
            : type;

    private static IEnumerable<(string Path, JsonElement Json, StoredType Type)> PartsOf(JsonElement json, StoredType type) =>
        (json.ValueKind, type.Collection) switch
        {
            (JsonValueKind.Array, not null) => json.EnumerateArray().Select(element => ("[]", element, type.Element)),
            (JsonValueKind.Object, { Element.GenericTypeArguments: [_, var value] }) =>
                json.EnumerateObject().Select(pair => ("[].Value", pair.Value, type.Other(value))),
            (JsonValueKind.Object, null) =>
                from pair in json.EnumerateObject()
                join member in type.Json.Properties on pair.Name equals member.Name
                select ($".{((MemberInfo)member.AttributeProvider!).Name}", pair.Value, type.Other(member.PropertyType)),
            _ => [],
        };
}
