namespace HotStuff.Cluster;

/// <summary>Sanitizes untrusted text for logs and terminals.</summary>
internal static class PlainText
{
    /// <summary>Replaces control characters with spaces. Line breaks could forge log lines, and escapes could control a terminal.</summary>
    public static string Of(string text) => ControlCodes.ToSpaces(text);
}
