using System.CommandLine.Parsing;

namespace HotStuff.CommandLine;

/// <summary>Expands <c>@FILE</c> into the file's arguments.</summary>
internal static class ArgumentFile
{
    public static bool TryRead(string path, out IReadOnlyList<string>? arguments, out string? error)
    {
        (arguments, error) = (null, null);
        try
        {
            arguments = [.. Words(BoundedFile.TextOf(BoundedFile.Read(path)))];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            error = $"'@{path}' takes arguments from the file {path}, which cannot be read: {FileErrors.CauseOf(path, e)}; "
                + $"for the text itself, put -- before it, or write --OPTION=@{path}";
        }
        catch (FormatException e)
        {
            error = $"{path}: {e.Message}";
        }

        return error is null;
    }

    private static IEnumerable<string> Words(string text) => text.Split(['\r', '\n'], StringSplitOptions.TrimEntries)
        .Where(line => line is [not '#', ..])
        .SelectMany(CommandLineParser.SplitCommandLine);
}
