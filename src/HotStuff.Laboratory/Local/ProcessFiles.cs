using System.Globalization;

namespace HotStuff.Laboratory;

/// <summary>Reads Linux's <c>/proc</c>. Returns null on other systems and for exited processes.</summary>
internal static class ProcessFiles
{
    /// <summary>The fields of <c>stat</c> behind the name, the state first (proc_pid_stat(5)).</summary>
    public static string[]? Status(int id) => Read(id, "stat") is { } status
        // The parenthesized name may itself contain parentheses.
        ? status[(status.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        : null;

    public static string[]? Arguments(int id) => Read(id, "cmdline")?.Split('\0');

    private static string? Read(int id, string file)
    {
        try
        {
            return File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{id}/{file}"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
