using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Part = (string Path, object? Value, HotStuff.Typed.StoredType Type);

namespace HotStuff.Typed;

/// <summary>Reads a value's JSON back, and compares the copy with the value. From typed format 4, the verdict decides a response.</summary>
/// <remarks>It never serializes a row again, because a converter or a lazy sequence may have effects.</remarks>
internal static class RoundTrip
{
    public const string InvalidText = " has half of a surrogate pair, which would be read back as U+FFFD: cut text only between characters";

    private const string Changed = " would be read back with another value: check its constructor, accessors and JSON attributes";

    /// <summary>Names the member that storage would lose or change, and says why; null if there is none.</summary>
    /// <remarks>The text about a secret quotes no key of a dictionary, and no message of an exception.</remarks>
    public static string? Problem(object? value, ReadOnlySpan<byte> json, StoredType type, bool hasInvalidText, bool isSecret = false)
    {
        if (!hasInvalidText && type.IsSafe(value))
            return null;
        var problem = TryRead(json, type, out var copy) is { } failure
            ? UnreadablePart.Describe(json, type, failure, isSecret)
            : Difference(value, copy, type) ?? (hasInvalidText ? InvalidText : JsonDifference(json, copy, type, isSecret));
        return problem is null ? null : RecordTypes.NameOf(type.Json.Type) + problem;
    }

    public static Exception? TryRead(ReadOnlySpan<byte> json, StoredType type, out object? copy)
    {
        try
        {
            copy = JsonSerializer.Deserialize(json, type.Json);
            return null;
        }
        catch (Exception exception) when (!RuleFailures.IsOfMachine(exception))
        {
            copy = null;
            return exception;
        }
    }

    private static string? Difference(object? value, object? copy, StoredType type)
    {
        if (value is null || copy is null)
            return value == copy ? null : Changed;
        if (value is string or char && !value.Equals(copy) && $"{copy}".Contains('\uFFFD', StringComparison.Ordinal))
            return InvalidText;
        if (type.IsScalar)
            return value.Equals(copy) ? null : Changed;
        if (value is JsonNode node && IgnoresCase(node) != IgnoresCase(copy as JsonNode))
            return " would lose its comparer: create it without PropertyNameCaseInsensitive";
        if (type.Json.Kind != JsonTypeInfoKind.Object && type.Collection is null)
            return null;
        if (value.GetType() != copy.GetType() && type.Collection?.NeedsItsClass(value) != false)
            return $" would be read back as {RecordTypes.NameOf(copy.GetType())} instead of {RecordTypes.NameOf(value.GetType())}";
        if (type.Collection is { } collection)
        {
            if (CollectionTraits.IsLazy(value, type.Json.Type))
                return null;
            if (!collection.HasSameComparers(value, copy))
                return " would lose its comparer: use the default one or StringComparer.Ordinal, or set it in the record's constructor";
        }

        var difference = Difference(type.PartsOf(value), type.PartsOf(copy));
        if (difference is not null && type.Collection is { IsUnordered: true })
            difference = Difference(Sorted(value), Sorted(copy));
        return difference ?? type.Exactly(value).Unstored?.Difference(value, copy);

        IEnumerable<Part> Sorted(object elements) => type.PartsOf(elements)
            .OrderBy(part => SortedJson.Of(TypedJson.Write(part.Value, part.Type.Json, JsonText.Utf8)), StringComparer.Ordinal);
    }

    private static string? Difference(IEnumerable<Part> parts, IEnumerable<Part> partsOfCopy)
    {
        using var others = partsOfCopy.GetEnumerator();
        foreach (var part in parts)
        {
            if (!others.MoveNext())
                return Changed;
            if (Difference(part.Value, others.Current.Value, part.Type) is { } difference)
                return part.Path + difference;
        }

        return others.MoveNext() ? Changed : null;
    }

    private static bool IgnoresCase(JsonNode? node) => node is JsonObject members
        ? members.Options is { PropertyNameCaseInsensitive: true } || members.Any(member => IgnoresCase(member.Value))
        : node is JsonArray elements && elements.Any(IgnoresCase);

    /// <summary>Covers the parts that only their JSON shows: values with a converter, and lazy sequences.</summary>
    private static string? JsonDifference(ReadOnlySpan<byte> json, object? copy, StoredType type, bool isSecret)
    {
        var jsonOfCopy = TypedJson.Write(copy, type.Json, JsonText.Utf8);
        if (json.SequenceEqual(jsonOfCopy) || (type.HasUnorderedPart && SortedJson.Of(json) == SortedJson.Of(jsonOfCopy)))
            return null;
        return NameOfFirstDifference(json, jsonOfCopy) switch
        {
            null => null,
            { Length: > 0 } name when !isSecret || type.HasMemberNamed(name) => $", at \"{name}\",{Changed}",
            _ => Changed,
        };
    }

    /// <summary>The last name before the difference, which is empty if there is no such name; null if there is no difference.</summary>
    private static string? NameOfFirstDifference(ReadOnlySpan<byte> json, ReadOnlySpan<byte> jsonOfCopy)
    {
        var value = new Utf8JsonReader(json);
        var copy = new Utf8JsonReader(jsonOfCopy);
        ReadOnlySpan<byte> name = [];
        while (value.Read() && copy.Read())
        {
            if (value.TokenType == JsonTokenType.PropertyName)
                name = value.ValueSpan;
            while (value.TokenType != copy.TokenType || !value.ValueSpan.SequenceEqual(copy.ValueSpan))
            {
                // An absent list is read as an empty one.
                if (!(Skip(ref copy, JsonTokenType.PropertyName) && Skip(ref copy, JsonTokenType.StartArray)
                    && Skip(ref copy, JsonTokenType.EndArray)))
                {
                    return Encoding.UTF8.GetString(name);
                }
            }
        }

        return null;

        static bool Skip(ref Utf8JsonReader reader, JsonTokenType token) => reader.TokenType == token && reader.Read();
    }
}
