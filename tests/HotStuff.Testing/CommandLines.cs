namespace HotStuff.Testing;

/// <summary>A command line somewhere in the documentation.</summary>
public sealed record DocumentedLine(string Source, string Text, string[] Arguments);

/// <summary>Finds command lines of the program in text.</summary>
public static class CommandLines
{
    /// <summary>The program's arguments in a line of a shell; null when the line does not run the program.</summary>
    public static string[]? Arguments(string line)
    {
        var words = line.Split('#')[0].Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .SkipWhile(word => word == "$" || IsVariable(word))
            .TakeWhile(word => word != "|")
            .ToArray();
        return words switch
        {
            ["hotstuff", .. var arguments] => arguments,
            ["dotnet", "run", .. var rest] when rest.Contains("src/HotStuff.Host") && rest.Contains("--") =>
                [.. rest.SkipWhile(word => word != "--").Skip(1)],
            _ => null,
        };
    }

    /// <summary>All lines in the code blocks of the documentation, and all code in its text, that run the program.</summary>
    public static IEnumerable<DocumentedLine> InDocumentation() =>
        from code in CodeLines().Concat(InlineCode())
        let arguments = Arguments(code.Text)
        where arguments is { Length: > 0 }
        select new DocumentedLine(code.Source, code.Text, arguments);

    /// <summary>The inline code between backquotes in the text.</summary>
    public static IEnumerable<(string Source, string Text)> InlineCode() =>
        from line in Lines()
        where !line.InCode
        from code in line.Text.Split('`').Where((_, i) => i % 2 == 1)
        select (line.Source, code);

    /// <summary>The README, CONTRIBUTING.md, docs/ and the result files of benchmarks.</summary>
    public static IEnumerable<(string Path, string Text)> Texts() =>
        from path in (string[])
        [
            Path.Combine(Checkout.Root, "README.md"),
            Path.Combine(Checkout.Root, "CONTRIBUTING.md"),
            .. Directory.GetFiles(Path.Combine(Checkout.Root, "docs"), "*.md", SearchOption.AllDirectories),
            .. Directory.GetFiles(Path.Combine(Checkout.Root, "benchmarks", "results"), "*.md"),
        ]
        select (path, File.ReadAllText(path));

    private static IEnumerable<(string Source, string Text)> CodeLines() =>
        from line in Lines()
        where line.InCode
        select (line.Source, line.Text);

    private static IEnumerable<(string Source, string Text, bool InCode)> Lines()
    {
        foreach (var (path, text) in Texts())
        {
            var inCode = false;
            foreach (var line in text.Split('\n').Select(line => line.Trim()))
            {
                if (line.StartsWith("```", StringComparison.Ordinal))
                    inCode = !inCode;
                else
                    yield return (Path.GetFileName(path), line, inCode);
            }
        }
    }

    private static bool IsVariable(string word) =>
        word.IndexOf('=', StringComparison.Ordinal) is > 0 and var end && word[..end].All(c => char.IsUpper(c) || c == '_');
}
