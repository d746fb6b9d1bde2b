using System.Text.Encodings.Web;
using System.Text.Json;

namespace HotStuff.CommandLine;

/// <summary>Writes results as JSON files with keys in snake case.</summary>
internal static class JsonReport
{
    public static readonly JsonSerializerOptions Format = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Writes nothing without a path.</summary>
    public static Task WriteAsync(string? path, object report, CancellationToken cancellationToken) =>
        path is null ? Task.CompletedTask : File.WriteAllTextAsync(path, ToText(report) + "\n", cancellationToken);

    public static string ToText(object report) => JsonSerializer.Serialize(report, report.GetType(), Format);
}
