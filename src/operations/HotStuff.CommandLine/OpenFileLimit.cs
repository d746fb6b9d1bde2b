using System.Globalization;

namespace HotStuff.CommandLine;

/// <summary>Warns about a low limit on open files, because .NET reports running out of file descriptors as a missing assembly.</summary>
internal static class OpenFileLimit
{
    private const string Limits = "/proc/self/limits";
    private const int MinOpenFiles = 1024;

    public static string? Warning() => File.Exists(Limits) ? WarningOf(File.ReadLines(Limits)) : null;

    public static string? WarningOf(IEnumerable<string> limits)
    {
        foreach (var line in limits)
        {
            if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is ["Max", "open", "files", var soft, ..]
                && int.TryParse(soft, CultureInfo.InvariantCulture, out var limit) && limit < MinOpenFiles)
            {
                return $"the node may open only {limit} files, and can fail with misleading errors: "
                    + $"raise ulimit -n to {MinOpenFiles} or more";
            }
        }

        return null;
    }
}
