namespace HotStuff.CommandLine;

/// <summary>Writes the commands that an operator pastes into a POSIX shell.</summary>
internal static class Shell
{
    public static string Line(params IEnumerable<string> words) => string.Join(' ', words.Select(Word));

    public static string Word(string text) => text.Length > 0 && text.All(c => char.IsLetterOrDigit(c) || c is '/' or '.' or '_' or '-')
        ? text
        : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
