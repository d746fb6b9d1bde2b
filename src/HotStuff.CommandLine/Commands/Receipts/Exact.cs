using System.Buffers;
using System.Globalization;
using System.Text;

namespace HotStuff.CommandLine;

/// <summary>
/// Shows a client's bytes to an auditor in full, and in ASCII. Different values never look alike: no separator, look-alike letter or run of
/// spaces can imitate another value, or another line in a terminal that wraps.
/// </summary>
internal static class Exact
{
    private static readonly SearchValues<byte> Plain =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:@+-"u8);

    /// <summary>A plain word as it is, and anything else in quotes with escapes.</summary>
    public static string Word(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.IsEmpty && !bytes.ContainsAnyExcept(Plain))
            return Encoding.ASCII.GetString(bytes);
        var text = new StringBuilder("\"");
        foreach (var one in bytes)
        {
            if (one is (byte)'"' or (byte)'\\')
                text.Append('\\').Append((char)one);
            else if (MayFollow(text, (char)one))
                text.Append((char)one);
            else
                text.Append(CultureInfo.InvariantCulture, $"\\x{one:x2}");
        }

        return text.Append('"').ToString();
    }

    /// <summary>Equivalent JSON without white space between its tokens. The JSON must be valid.</summary>
    public static string Json(ReadOnlySpan<byte> json)
    {
        var text = new StringBuilder(json.Length);
        var isInString = false;
        var isEscaped = false;
        foreach (var letter in Encoding.UTF8.GetString(json))
        {
            if (!isInString && letter <= ' ')
                continue;
            if (MayFollow(text, letter))
                text.Append(letter);
            else
                text.Append(CultureInfo.InvariantCulture, $"\\u{(int)letter:x4}");
            isInString ^= letter == '"' && !isEscaped;
            isEscaped = letter == '\\' && !isEscaped;
        }

        return text.ToString();
    }

    private static bool MayFollow(StringBuilder text, char letter) => letter is > ' ' and <= '~' || (letter == ' ' && text[^1] != ' ');
}
