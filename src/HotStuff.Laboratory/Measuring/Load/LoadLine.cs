using System.Text.Json;

namespace HotStuff.Laboratory;

/// <summary>
/// A message from a client process to <c>bench</c>. Both exchange JSON lines over standard input and output. The process sends
/// <see cref="Ready"/>, receives a <see cref="LoadWindow"/>, reports progress, and sends its result.
/// </summary>
/// <param name="Ready">The clients are connected.</param>
/// <param name="Committed">Commands acknowledged so far.</param>
/// <param name="Result">Set in the final message.</param>
internal sealed record LoadLine(bool Ready = false, long? Committed = null, LoadResult? Result = null)
{
    private static readonly JsonSerializerOptions Format = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    public static string Write<T>(T value) => JsonSerializer.Serialize(value, Format);

    public static T? TryRead<T>(string line)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(line, Format);
        }
        catch (JsonException)
        {
            return default;
        }
    }
}
