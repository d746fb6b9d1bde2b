using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;

namespace HotStuff.StateMachine;

/// <summary>Converts untrusted bytes to the values that views show. No input makes it throw.</summary>
internal static class Shown
{
    /// <summary>A row may have 64 levels, and a page wraps it in a few more.</summary>
    public const int MaxDepth = 80;

    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false };

    /// <summary>Writes views on one line. As little as possible is escaped, to keep users' text readable.</summary>
    public static JsonSerializerOptions Compact { get; } =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, MaxDepth = MaxDepth };

    /// <summary>UTF-8 as it is, a backslash doubled, and control characters and invalid bytes as \xNN.</summary>
    public static string Text(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length);
        while (!bytes.IsEmpty)
        {
            if (Rune.DecodeFromUtf8(bytes, out var letter, out var length) != OperationStatus.Done || Rune.IsControl(letter))
            {
                foreach (var one in bytes[..length])
                    text.Append(CultureInfo.InvariantCulture, $"\\x{one:x2}");
            }
            else if (letter.IsBmp)
            {
                text.Append((char)letter.Value, repeatCount: letter.Value == '\\' ? 2 : 1);
            }
            else
            {
                text.Append(letter);
            }

            bytes = bytes[length..];
        }

        return text.ToString();
    }

    /// <summary>The inverse of <see cref="Text"/>. A backslash that starts no escape stands for itself.</summary>
    public static byte[] BytesOf(string text)
    {
        var bytes = new List<byte>(text.Length);
        for (ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(text); !rest.IsEmpty;)
        {
            if (rest is [(byte)'\\', (byte)'x', _, _, ..]
                && byte.TryParse(rest[2..4], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var escaped))
            {
                bytes.Add(escaped);
                rest = rest[4..];
            }
            else
            {
                bytes.Add(rest[0]);
                rest = rest[(rest.StartsWith(@"\\"u8) ? 2 : 1)..];
            }
        }

        return [.. bytes];
    }

    /// <summary>Valid JSON as it is, and anything else as <see cref="Text"/>.</summary>
    public static JsonNode? Json(ReadOnlySpan<byte> bytes)
    {
        if (!Utf8.IsValid(bytes))
            return Text(bytes);
        try
        {
            var json = JsonNode.Parse(bytes, documentOptions: Strict);
            // The parser accepts an escaped lone surrogate, which the writer rejects.
            if (bytes.IndexOf(@"\u"u8) >= 0)
                _ = json?.ToJsonString();
            return json;
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            return Text(bytes);
        }
    }

    public static string? Time(DateTimeOffset? time) =>
        time?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>Adds <c>fullBytes</c> to an item that shows only the start of its value.</summary>
    public static JsonObject Marked(JsonObject item, Excerpt value)
    {
        if (value.IsTruncated)
            item["fullBytes"] = value.FullLength;
        return item;
    }
}
