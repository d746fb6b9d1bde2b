using System.Text.Json;
using System.Text.Json.Serialization;
using HotStuff.Web;

namespace HotStuff.Laboratory;

/// <summary>A simulated run as a page in one file, which a browser plays without a server.</summary>
internal static class ReplayFile
{
    // The default encoder escapes characters that could close the enclosing script element.
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
    };

    /// <exception cref="IOException">The file cannot be written.</exception>
    public static Task WriteAsync(string path, ReplayTrace trace, CancellationToken cancellationToken) =>
        File.WriteAllTextAsync(path, ReplayPage.Create(JsonSerializer.Serialize(trace, Json)), cancellationToken);
}
