using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace HotStuff.PrivateValues;

/// <summary>Refuses to share less than the caller has given. No rule sees the bytes, so nobody else would notice the loss.</summary>
/// <remarks>Refusals reach logs, so they quote nothing of the value, and have no inner exception that might.</remarks>
internal static class SharedContent
{
    private static readonly JsonRules Rules = new(TypedJson.Latest);
    private static readonly ConcurrentDictionary<Type, (StoredType? Stored, string? Loss)> Checked = new();
    private static readonly ConcurrentDictionary<Type, Type> WrittenTypes = new();

    /// <summary>The JSON of a value that is read back the same, by the checks that rows have.</summary>
    public static byte[] JsonOf<T>(T value)
    {
        var type = typeof(T) == typeof(object) ? WrittenTypes.GetOrAdd(value!.GetType(), WrittenTypeOf) : typeof(T);
        var (stored, loss) = Checked.GetOrAdd(type, Check);
        if (stored is null)
            throw Invalid(type, loss);
        try
        {
            var replacements = Utf8TextEncoder.Replacements;
            var json = TypedJson.Write(value, TypedJson.In(Rules).GetTypeInfo<T>(), JsonText.Utf8);
            var hasInvalidText = Utf8TextEncoder.Replacements != replacements;
            return RoundTrip.Problem(value, json, stored, hasInvalidText, isSecret: true) is { } lost ? throw Invalid(type, lost) : json;
        }
        catch (Exception problem) when (IsOfSerializer(problem))
        {
            // The path of a write has the names of members only.
            var member = problem is JsonException { Path: ['$', .. var path] } ? path : "";
            throw Invalid(
                type,
                $"{RecordTypes.NameOf(type)}{member} cannot be written as JSON: look for a null that its type does not allow, "
                + "a subclass without [JsonDerivedType], an undefined value of an enum, NaN, infinity, or a cycle");
        }
    }

    /// <summary>Refuses a stream that has been written or read to its end, which would become an empty value.</summary>
    public static async Task RequireUnreadAsync(Stream stream, CancellationToken cancellation)
    {
        if (!stream.CanSeek || stream.Length == 0 || stream.Position < stream.Length)
            return;
        // The length of a buffered request body is only what has been read so far.
        if (await stream.ReadAsync(new byte[1], cancellation) == 0)
            throw Refusals.Of(PrivateValueProblem.ValueInvalid, "the stream is at its end: rewind it by setting its Position to 0");
        stream.Position--;
    }

    private static (StoredType? Stored, string? Loss) Check(Type type)
    {
        try
        {
            return RecordTypes.LossWithin(type) is { } loss ? (null, loss) : (StoredType.Of(type, Rules), null);
        }
        catch (Exception problem) when (IsOfSerializer(problem))
        {
            return (null, problem.Message);
        }
    }

    /// <summary>The serializer writes an <see cref="object"/> as the base type that names its class, if there is one.</summary>
    private static Type WrittenTypeOf(Type type)
    {
        List<Type> bases = [];
        for (var above = type; above is not null; above = above.BaseType)
            bases.Add(above);
        return bases.Concat(type.GetInterfaces()).FirstOrDefault(one => one.IsDefined(typeof(JsonDerivedTypeAttribute), false), type);
    }

    private static bool IsOfSerializer(Exception problem) =>
        problem is JsonException or InvalidOperationException or ArgumentException or NotSupportedException;

    private static RefusedException Invalid(Type type, string? problem) =>
        Refusals.Of(PrivateValueProblem.ValueInvalid, $"the {RecordTypes.NameOf(type)} was not shared: {problem}");
}
