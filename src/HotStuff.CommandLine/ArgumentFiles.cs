using System.CommandLine.Parsing;

namespace HotStuff.CommandLine;

/// <summary>Expands response files: <c>@FILE</c> stands for the file's arguments, <c>@@TEXT</c> for the literal <c>@TEXT</c>.</summary>
internal sealed class ArgumentFiles
{
    private string? _literal;

    /// <summary>Expands an argument, given without its leading @.</summary>
    public bool TryReplace(string word, out IReadOnlyList<string>? replacement, out string? error)
    {
        (replacement, error) = (null, null);
        if (word == _literal)
        {
            // The parser immediately tries to expand the literal that replaced @@ below.
            _literal = null;
            return false;
        }

        if (word.StartsWith('@'))
        {
            _literal = word[1..];
            replacement = [word];
            return true;
        }

        try
        {
            replacement = [.. Words(TextEncoding.Read(File.ReadAllBytes(word)))];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            error = $"'@{word}' takes arguments from the file {word}, which cannot be read; for the text itself write '@@{word}'";
            return false;
        }
        catch (FormatException e)
        {
            error = $"{word}: {e.Message}";
            return false;
        }

        // An interactive user may not have meant a file.
        if (!Console.IsErrorRedirected)
            Console.Error.WriteLine($"hotstuff: '@{word}' took arguments from the file {word}; for the text itself write '@@{word}'");
        return true;
    }

    private static IEnumerable<string> Words(string text) => text.Split(['\r', '\n'], StringSplitOptions.TrimEntries)
        .Where(line => line is [not '#', ..])
        .SelectMany(CommandLineParser.SplitCommandLine);
}
