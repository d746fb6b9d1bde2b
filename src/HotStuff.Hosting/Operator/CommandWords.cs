using System.Text.RegularExpressions;

namespace HotStuff.Operator;

/// <summary>Splitting, completion and help for command lines.</summary>
internal static partial class CommandWords
{
    /// <summary>Splits a line into words, respecting single and double quotes.</summary>
    public static IReadOnlyList<string> Split(string line) =>
        [.. Word().Matches(line).Select(word => string.Concat(word.Groups["part"].Captures))];

    /// <summary>Sorted completions of a line's last word. <paramref name="further"/> adds first words besides palette names.</summary>
    public static IReadOnlyList<string> Completions(CommandCatalog catalog, string line, params IEnumerable<string> further)
    {
        var words = Split(line);
        var begun = line.Length > 0 && !char.IsWhiteSpace(line[^1]) && words.Count > 0 ? words[^1] : "";
        string[] before = begun.Length > 0 ? [.. words.SkipLast(1)] : [.. words];
        return
        [
            .. Candidates(catalog, before, further)
                .Where(word => word.StartsWith(begun, StringComparison.Ordinal))
                .Distinct(StringComparer.Ordinal)
                .Order(StringComparer.Ordinal)
        ];
    }

    /// <summary>Help for the named palette, or for all if null.</summary>
    /// <exception cref="CommandProblemException">There is no such palette.</exception>
    public static IEnumerable<string> Help(CommandCatalog catalog, string? name)
    {
        var palettes = catalog.Palettes.Where(palette => name is null || palette.Name == name).ToArray();
        if (palettes.Length == 0)
            throw CommandProblemException.Usage(
                $"'{name}' is not a command; allowed: {string.Join(", ", catalog.Palettes.Select(palette => palette.Name))}");
        var width = palettes
            .SelectMany(palette => palette.Commands.Select(command => palette.Name.Length + command.Usage.Length))
            .Max() + 3;
        foreach (var palette in palettes)
        {
            yield return $"{palette.Name}: {palette.Description}";
            foreach (var command in palette.Commands)
            {
                yield return $"  {$"{palette.Name} {command.Usage}".PadRight(width)}{command.Description}";
                foreach (var option in command.Options.Where(_ => name is not null))
                    yield return $"      {option.Written}, {option.LongName}: {option.Description}";
            }
        }
    }

    private static IEnumerable<string> Candidates(CommandCatalog catalog, string[] before, IEnumerable<string> further)
    {
        var names = catalog.Palettes.Select(palette => palette.Name);
        if (before.Length == 0)
            return names.Concat(further);
        if (before is ["help"])
            return names;
        if (catalog.Palettes.FirstOrDefault(palette => palette.Name == before[0]) is not { } palette)
            return [];

        var rest = before[1..];
        return palette.Commands.SelectMany(command => command.Name.Split(' ') is var name && rest.Length < name.Length
            ? name.Take(rest.Length).SequenceEqual(rest, StringComparer.Ordinal) ? (IEnumerable<string>)[name[rest.Length]] : []
            : rest.Take(name.Length).SequenceEqual(name, StringComparer.Ordinal) ? Further(command, rest) : []);
    }

    private static IEnumerable<string> Further(OperatorCommand command, string[] written)
    {
        if (command.Options.Any(option => option.Value is not null && option.IsNamed(written[^1])))
            return [];
        var options = command.Options.Where(option => !written.Any(option.IsNamed)).Select(option => option.Name);
        return written.Any(command.Choices.Contains) ? options : options.Concat(command.Choices);
    }

    // A word is a series of quoted and plain parts. An unclosed quote ends with the line.
    [GeneratedRegex("""("(?<part>[^"]*)"?|'(?<part>[^']*)'?|(?<part>[^\s"']+))+""", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Word();
}
