using System.ComponentModel;

namespace HotStuff.Cluster;

/// <summary>Sanitizes untrusted text for logs and terminals.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PlainText
{
    /// <summary>Replaces control characters with spaces. Line breaks could forge log lines, and escapes could control a terminal.</summary>
    public static string Of(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return text.Any(one => IsControl(one)) ? string.Concat(text.Select(one => IsControl(one) ? ' ' : one)) : text;
    }

    /// <summary>Includes the two Unicode separators at which some programs break lines, and the controls that reorder a line.</summary>
    internal static bool IsControl(int codePoint) =>
        codePoint is < 0x20 or (>= 0x7F and <= 0x9F) or (>= 0x2028 and <= 0x202E) or (>= 0x2066 and <= 0x2069);
}
