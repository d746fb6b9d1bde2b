namespace HotStuff;

/// <summary>The characters with which untrusted text could forge log lines or control a terminal.</summary>
internal static class ControlCodes
{
    /// <summary>Includes the two Unicode separators at which some programs break lines, and the controls that reorder a line.</summary>
    public static bool Include(int codePoint) =>
        codePoint is < 0x20 or (>= 0x7F and <= 0x9F) or (>= 0x2028 and <= 0x202E) or (>= 0x2066 and <= 0x2069);

    public static string ToSpaces(string text) =>
        text.Any(one => Include(one)) ? string.Concat(text.Select(one => Include(one) ? ' ' : one)) : text;
}
