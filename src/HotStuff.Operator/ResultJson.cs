using System.Text.Encodings.Web;
using System.Text.Json;

namespace HotStuff.Operator;

/// <summary>How results are written as JSON. As little as possible is escaped, to keep users' text readable.</summary>
internal static class ResultJson
{
    /// <summary>A row may have 64 levels, and a result wraps it in a few more.</summary>
    public const int MaxDepth = 80;

    public static JsonSerializerOptions Compact { get; } =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, MaxDepth = MaxDepth };

    public static JsonSerializerOptions Indented { get; } = new(Compact) { WriteIndented = true };
}
