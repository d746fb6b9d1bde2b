namespace HotStuff.Cluster;

/// <summary>
/// A setting as the reference configuration describes it (<c>hocon/hotstuff.conf</c>, which is embedded in this assembly).
/// </summary>
/// <param name="Key">Its full key.</param>
/// <param name="Default">Its default, as it is written there.</param>
/// <param name="Comment">The comment above it.</param>
/// <param name="Section">The comment above its section.</param>
internal sealed record DescribedSetting(string Key, string Default, IReadOnlyList<string> Comment, IReadOnlyList<string> Section)
{
    public static IReadOnlyList<string> Introduction() => [.. Lines().TakeWhile(line => line.StartsWith('#'))];

    /// <summary>The comment at the end of the reference, which describes units, substitutions and environment variables.</summary>
    public static IReadOnlyList<string> Syntax() =>
        [.. Lines().Reverse().TakeWhile(line => line is not "}").Where(line => line.StartsWith('#')).Reverse()];

    /// <summary>All settings, in the order of the reference.</summary>
    public static IEnumerable<DescribedSetting> All()
    {
        var sections = new Stack<(string Path, IReadOnlyList<string> Comment)>();
        List<string> comment = [];
        foreach (var line in Lines())
        {
            if (line.StartsWith('#'))
            {
                comment.Add(line);
                continue;
            }

            var path = sections.TryPeek(out var section) ? $"{section.Path}." : "";
            if (line.EndsWith('{'))
                sections.Push(($"{path}{line[..^1].Trim()}", comment));
            else if (line == "}")
                sections.Pop();
            else if (line.Split('=', 2, StringSplitOptions.TrimEntries) is [var name, var value])
                yield return new DescribedSetting($"{path}{name}", value, comment, section.Comment);
            comment = [];
        }
    }

    private static IEnumerable<string> Lines() => NodeConfiguration.ReferenceText.Split('\n').Select(line => line.Trim());
}
