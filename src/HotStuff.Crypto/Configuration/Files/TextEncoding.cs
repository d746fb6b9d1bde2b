using System.Text;

namespace HotStuff.Configuration;

/// <summary>Detects UTF-8, and the UTF-16 and UTF-32 of Windows tools, by byte-order mark or a zero byte in the first character.</summary>
internal static class TextEncoding
{
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private static readonly UnicodeEncoding Utf16 = new(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true);
    private static readonly UnicodeEncoding Utf16BigEndian = new(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true);

    // Order matters: the byte-order mark of UTF-32 starts with that of UTF-16.
    private static readonly Encoding[] Marked =
    [
        new UTF32Encoding(bigEndian: false, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true),
        Utf16,
        Utf16BigEndian,
    ];

    /// <summary>Decodes a file without its byte-order mark.</summary>
    /// <exception cref="FormatException">The encoding is invalid.</exception>
    public static string Read(ReadOnlySpan<byte> file)
    {
        var (encoding, start) = EncodingOf(file);
        try
        {
            return encoding.GetString(file[start..]);
        }
        catch (DecoderFallbackException e)
        {
            var name = encoding.WebName.ToUpperInvariant();
            throw new FormatException($"the file is not text in {name} (byte {start + e.Index + 1}); save it as UTF-8", e);
        }
    }

    /// <summary>Converts to UTF-8 without a byte-order mark. UTF-8 input is not validated.</summary>
    /// <exception cref="FormatException">The UTF-16 or UTF-32 is invalid.</exception>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> file)
    {
        var (encoding, start) = EncodingOf(file.Span);
        return encoding is UTF8Encoding ? file[start..] : Utf8.GetBytes(Read(file.Span));
    }

    private static (Encoding Encoding, int Start) EncodingOf(ReadOnlySpan<byte> file)
    {
        foreach (var encoding in Marked)
        {
            if (file.StartsWith(encoding.Preamble))
                return (encoding, encoding.Preamble.Length);
        }

        return file switch
        {
            [not 0, 0, ..] => (Utf16, 0),
            [0, not 0, ..] => (Utf16BigEndian, 0),
            _ => (Utf8, 0),
        };
    }
}
