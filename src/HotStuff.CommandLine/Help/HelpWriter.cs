namespace HotStuff.CommandLine;

/// <summary>Lays out the sections of a help page, and wraps their text at <paramref name="width"/> columns.</summary>
internal sealed class HelpWriter(TextWriter output, int width)
{
    private const string Indent = "  ";

    public void Paragraph(string heading, string text) => Lines(heading, [.. Wrap("", text)]);

    /// <summary>Writes lines without wrapping them, so that they can be pasted. Omits an empty section.</summary>
    public void Lines(string heading, IReadOnlyList<string> lines)
    {
        if (lines.Count == 0)
            return;
        output.WriteLine($"{heading}:");
        foreach (var line in lines)
            output.WriteLine(Indent + line);
        output.WriteLine();
    }

    /// <summary>Writes the rows under their headings, with all descriptions in one column.</summary>
    public void Table(IReadOnlyList<(string Heading, string Name, string Description)> rows)
    {
        var column = rows.Max(row => row.Name.Length) + Indent.Length;
        foreach (var section in rows.GroupBy(row => row.Heading, StringComparer.Ordinal))
            Lines(section.Key, [.. section.SelectMany(row => Wrap(row.Name.PadRight(column), row.Description))]);
    }

    private IEnumerable<string> Wrap(string prefix, string text)
    {
        var line = prefix;
        foreach (var word in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.Length > prefix.Length && Indent.Length + line.Length + word.Length > width)
            {
                yield return line.TrimEnd();
                line = new string(' ', prefix.Length);
            }

            line = $"{line}{word} ";
        }

        yield return line.TrimEnd();
    }
}
