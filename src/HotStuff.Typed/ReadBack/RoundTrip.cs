using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>Reads a value's JSON back, and compares the copy with the value. From typed format 4, the verdict decides a response.</summary>
internal static class RoundTrip
{
    /// <summary>Names the member that storage would lose or change, and says why; null if there is none.</summary>
    public static string? Problem(object? value, ReadOnlySpan<byte> json, StoredType type)
    {
        // The writer replaces half of a surrogate pair with U+FFFD.
        if (value is null || (type.IsSafe(value) && json.IndexOf("\uFFFD"u8) < 0))
            return null;
        var problem = TryRead(json, type, out var copy) is { } failure ? Unreadable(value, type, failure) : Difference(value, copy, type);
        return problem is null ? null : RecordTypes.NameOf(type.Json.Type) + problem;
    }

    private static byte[] Write(object? value, StoredType type) => TypedJson.Write(value, type.Json, isFormat2: true);

    private static Exception? TryRead(ReadOnlySpan<byte> json, StoredType type, out object? copy)
    {
        try
        {
            copy = JsonSerializer.Deserialize(json, type.Json);
            return null;
        }
        catch (Exception exception) when (!TypedStateMachine.IsOfMachine(exception))
        {
            copy = null;
            return exception;
        }
    }

    /// <summary>Finds the innermost part that cannot be read.</summary>
    private static string Unreadable(object value, StoredType type, Exception failure)
    {
        foreach (var part in type.PartsOf(value))
        {
            if (part.Value is not { } inner || part.Type.IsSafe(inner) || HasQuery(inner, part.Type))
                continue;
            if (TryRead(Write(inner, part.Type), part.Type, out _) is { } cause)
                return part.Path + Unreadable(inner, part.Type, cause);
        }

        if (PlainRecords.UnboundParameterOf(type.Exactly(value).Json) is { } parameter)
            return $" cannot be read back: its constructor's parameter {parameter} needs a property of the same name and type";
        return type.Collection is null or { IsPlain: true }
            ? $" cannot be read back: {failure.Message.TrimEnd('.')}"
            : $" cannot be read back as {RecordTypes.NameOf(type.Json.Type)}: "
                + "use ImmutableArray, byte[], or an immutable sorted collection whose keys are comparable";
    }

    private static bool HasQuery(object? value, StoredType type) => value is not null
        && (CollectionTraits.IsLazy(value, type.Json.Type) || type.PartsOf(value).Any(part => HasQuery(part.Value, part.Type)));

    private static string? Difference(object? value, object? copy, StoredType type)
    {
        const string Changed = " would be read back with another value: check its constructor, accessors and JSON attributes";
        if (value is null || copy is null)
            return value == copy ? null : Changed;
        if (value is string or char && !value.Equals(copy) && $"{copy}".Contains('\uFFFD', StringComparison.Ordinal))
            return " has half of a surrogate pair, which would be read back as U+FFFD: cut text only between characters";
        if (type.IsScalar)
            return value.Equals(copy) ? null : Changed;
        if (type.Json.Kind != JsonTypeInfoKind.Object && type.Collection is null)
            return HasSameJson(value, copy, type) ? null : Changed;
        if (value.GetType() != copy.GetType() && type.Collection?.IsSubclass(value) != false)
            return $" would be read back as {RecordTypes.NameOf(copy.GetType())} instead of {RecordTypes.NameOf(value.GetType())}";
        if (type.Collection is { } collection)
        {
            if (CollectionTraits.IsLazy(value, type.Json.Type))
                return null;
            if (!collection.HasSameComparers(value, copy))
                return " would lose its comparer: use the default one or StringComparer.Ordinal, or set it in the record's constructor";
            foreach (var (name, declared, get) in collection.OwnMembers)
            {
                if (!Equals(get(value), get(copy)) && !HasSameJson(get(value), get(copy), type.Other(declared)))
                    return $".{name} would be lost, because only the elements of a collection are stored: move it to a record";
            }
        }

        using var others = type.PartsOf(copy).GetEnumerator();
        foreach (var part in type.PartsOf(value))
        {
            if (!others.MoveNext())
                return Changed;
            if (Difference(part.Value, others.Current.Value, part.Type) is { } difference)
                return part.Path + difference;
        }

        return others.MoveNext() ? Changed : null;
    }

    private static bool HasSameJson(object? value, object? copy, StoredType type) =>
        Write(value, type).AsSpan().SequenceEqual(Write(copy, type));
}
