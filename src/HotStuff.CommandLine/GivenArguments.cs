using System.Text.Unicode;

namespace HotStuff.CommandLine;

/// <summary>Checks the encoding of the process arguments.</summary>
internal static class GivenArguments
{
    private const string Unreadable = "\uFFFD";
    private const string File = "/proc/self/cmdline";

    /// <summary>
    /// The first argument with invalid UTF-8, or null. .NET replaces invalid bytes with U+FFFD, so distinct keys or paths would collide.
    /// </summary>
    public static string? NoText(string[] arguments) =>
        Array.Find(arguments, argument => argument.Contains(Unreadable, StringComparison.Ordinal)) is { } unreadable && !AreText()
            ? unreadable
            : null;

    // The user may have typed U+FFFD itself.
    private static bool AreText() => !System.IO.File.Exists(File) || Utf8.IsValid(System.IO.File.ReadAllBytes(File));
}
