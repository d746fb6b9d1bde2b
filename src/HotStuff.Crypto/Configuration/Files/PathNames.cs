namespace HotStuff.Configuration;

/// <summary>Detects shell syntax and stray characters in paths, which would name unintended files.</summary>
internal static class PathNames
{
    // Word processors substitute these for " and '.
    private const string CurlyQuotes = "\u201c\u201d\u201e\u2018\u2019\u201a\u00ab\u00bb";

    /// <summary>Describes the problem as a relative clause for the error message; null if the path is fine or exists.</summary>
    public static string? Problem(string path)
    {
        var problem = path.StartsWith('~') ? "whose ~ only a shell expands"
            : path == "-" ? "which does not stand for standard input or output here"
            : path.Split('/', '\\').Any(IsVariable) ? "whose variable only a shell expands"
            : IsQuoted(path) ? "whose quotes would be part of the name"
            : HasNewSemicolon(path) ? "whose semicolon would be part of the name"
            : path.FirstOrDefault(char.IsControl) is var control and not '\0'
                ? $"which has the control character {NameOf(control)} (\\\\ in quotes is a backslash)"
            : path.Contains('\uFFFD', StringComparison.Ordinal) ? "which is not UTF-8"
            : null;
        return problem is null || File.Exists(path) || Directory.Exists(path) ? null : problem;
    }

    // A semicolon in the name of an existing directory is assumed to be intentional.
    private static bool HasNewSemicolon(string? path) =>
        path is not null && path.Contains(';', StringComparison.Ordinal) && !Path.Exists(path)
        && (Path.GetFileName(path).Contains(';', StringComparison.Ordinal) || HasNewSemicolon(Path.GetDirectoryName(path)));

    private static bool IsVariable(string part) => part switch
    {
        ['$', '{', ..] => true,
        ['$', var first, ..] => IsOfName(first),
        ['%', .. var rest] => rest.IndexOf('%', StringComparison.Ordinal) is > 0 and var end && rest[..end].All(IsOfName),
        _ => false,
    };

    private static bool IsOfName(char character) => char.IsLetterOrDigit(character) || character == '_';

    private static bool IsQuoted(string path) =>
        path is ['"', .., '"'] or ['\'', .., '\'']
        || (path is [var first, ..] && (CurlyQuotes.Contains(first) || CurlyQuotes.Contains(path[^1])));

    private static string NameOf(char control) => control switch
    {
        '\n' => "\\n",
        '\r' => "\\r",
        '\t' => "\\t",
        '\b' => "\\b",
        '\f' => "\\f",
        _ => $"U+{(int)control:X4}",
    };
}
