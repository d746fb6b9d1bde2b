using System.Text.Json;

namespace HotStuff.Typed;

/// <summary>
/// Explains a response <see cref="AnswerKind.NotUnderstood"/> without a text. The response is part of the typed format, so the client
/// parses its own request as each version of the rules would.
/// </summary>
internal static class Misunderstandings
{
    public static string Explain(object request)
    {
        var (type, json) = (request.GetType(), JsonOf(request));
        if (ProblemOf(json, type, TypedJson.Latest) is { } problem)
            return Describe(problem);
        var needs = VersionsOf(type).Distinct().Where(version => version > 1).OrderDescending()
            .Select(version => (Version: version, Part: PartUnknownBefore(version, json, type)))
            .Where(need => need.Part is not null)
            .DistinctBy(need => need.Part, StringComparer.Ordinal)
            .Select(need => $"{need.Part} needs version {need.Version}")
            .ToList();
        if (needs.Count > 0)
            return $"{string.Join(", and ", needs)} of the rules; check which version is active";
        var names = JsonElement.Parse(json) is { ValueKind: JsonValueKind.Object } record
            ? string.Join(", ", record.EnumerateObject().Select(member => member.Name))
            : "";
        return $"the replicas' state machine has no method for a {type.Name}"
            + $"{(names.Length > 0 ? $" with these values of {names}" : "")}; check that this client has the same records";
    }

    /// <summary>Whether the latest rules can read the request.</summary>
    public static bool IsReadable(object request) => ProblemOf(JsonOf(request), request.GetType(), TypedJson.Latest) is null;

    /// <summary>The message, with the path if it lacks that, and with the cause, such as half of a surrogate pair.</summary>
    public static string Describe(Exception problem)
    {
        var path = problem is JsonException { Path: { Length: > 1 } known } && !problem.Message.Contains(known, StringComparison.Ordinal)
            ? $" Path: {known}."
            : "";
        var cause = problem is JsonException { InnerException: InvalidOperationException inner } ? $" {inner.Message}" : "";
        return problem.Message + path + cause;
    }

    private static byte[] JsonOf(object request) => Envelope.JsonOf(Envelope.Call(request, TypedJson.Latest, JsonText.Utf8)).ToArray();

    private static string? PartUnknownBefore(int version, byte[] json, Type type) => TypedJson.SinceOf(type) >= version
        ? (TypedJson.SinceOf(type) == version ? type.Name : null)
        : ProblemOf(json, type, version - 1) is { } problem ? (problem as JsonException)?.Path ?? problem.Message : null;

    /// <summary>The versions in which the type or any of its parts has changed.</summary>
    private static IEnumerable<int> VersionsOf(Type request) => RecordTypes.Within([request], TypedJson.Latest).SelectMany(type =>
        (type.IsEnum
            ? TypedJson.ValuesOf(type, TypedJson.Latest).Select(value => TypedJson.SinceOf(value))
            : RecordTypes.MembersOf(type, TypedJson.Latest).Select(member => TypedJson.SinceOf(member)))
        .Append(TypedJson.SinceOf(type)));

    private static Exception? ProblemOf(byte[] json, Type type, int version)
    {
        try
        {
            JsonSerializer.Deserialize(json, TypedJson.In(version).GetTypeInfo(type));
            return null;
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // A record's constructor may throw anything.
            return exception;
        }
    }
}
