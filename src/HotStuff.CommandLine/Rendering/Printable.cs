using System.Globalization;
using System.Text;

namespace HotStuff.CommandLine;

/// <summary>Makes untrusted text safe for terminals by escaping control characters and invalid UTF-8, as in <c>\x1b</c>.</summary>
internal static class Printable
{
    /// <summary><paramref name="keepsLines"/> preserves line feeds and tabs.</summary>
    public static string Of(ReadOnlySpan<byte> bytes, bool keepsLines = false)
    {
        var text = new StringBuilder(bytes.Length);
        while (!bytes.IsEmpty)
        {
            var isText = Rune.DecodeFromUtf8(bytes, out var rune, out var length) == System.Buffers.OperationStatus.Done;
            if (!isText)
                AppendBytes(text, bytes[..length]);
            else if (!ControlCodes.Include(rune.Value) || (keepsLines && rune.Value is '\n' or '\t'))
                text.Append(rune);
            else
                text.Append(Escape(rune));
            bytes = bytes[length..];
        }

        return text.ToString();
    }

    public static string Of(string line) => Of(Encoding.UTF8.GetBytes(line));

    private static string Escape(Rune rune) => rune.Value switch
    {
        '\n' => "\\n",
        '\r' => "\\r",
        '\t' => "\\t",
        < 0x80 => string.Create(CultureInfo.InvariantCulture, $"\\x{rune.Value:x2}"),
        _ => string.Create(CultureInfo.InvariantCulture, $"\\u{rune.Value:x4}"),
    };

    private static void AppendBytes(StringBuilder text, ReadOnlySpan<byte> bytes)
    {
        foreach (var value in bytes)
            text.Append(CultureInfo.InvariantCulture, $"\\x{value:x2}");
    }
}
