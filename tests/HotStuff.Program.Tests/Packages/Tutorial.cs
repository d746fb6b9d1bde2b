using System.Text.RegularExpressions;

namespace HotStuff.Packages.Tests;

/// <summary>
/// Follows a page as its reader would. A code block's language says what to do with it: <c>sh</c> is typed, each line of <c>text</c>
/// must be in the output of the last commands, and <c>csharp</c> is inserted where the sentence before it says: "`FILE`, above `LINE`:".
/// </summary>
internal static partial class Tutorial
{
    /// <summary>Carries out all blocks of a page, and fails at the first that does not work as the page says.</summary>
    public static async Task FollowAsync(string page, Terminal terminal)
    {
        var blocks = Block().Matches(page);
        Assert.NotEmpty(blocks);

        var output = "";
        foreach (var block in blocks.Select(block => block.Groups))
        {
            var code = block["code"].Value;
            switch (block["language"].Value)
            {
                case "sh":
                    output = await terminal.TypeAsync(code);
                    break;
                case "text":
                    AssertShown(code, output);
                    break;
                case "csharp":
                    await InsertAsync(code, block["before"].Value, await terminal.TypeAsync("pwd"));
                    break;
                default:
                    Assert.Fail($"this block is not marked as sh, text or csharp:\n{code}");
                    break;
            }
        }
    }

    private static async Task InsertAsync(string code, string sentence, string folder)
    {
        var place = Place().Match(sentence);
        Assert.True(place.Success, $"this sentence does not say where the code belongs: {sentence}");
        var file = Path.Combine(folder, place.Groups["file"].Value);
        var lines = (await File.ReadAllLinesAsync(file)).ToList();
        var below = Assert.Single(lines, line => line.Contains(place.Groups["line"].Value, StringComparison.Ordinal));

        lines.Insert(lines.IndexOf(below), code);
        await File.WriteAllLinesAsync(file, lines);
    }

    private static void AssertShown(string shown, string output)
    {
        foreach (var line in shown.Split('\n'))
            Assert.True(Stable(output).Contains(Stable(line), StringComparison.Ordinal), $"the page shows:\n{line}\n\nthe output is:\n{output}");
    }

    /// <summary>Removes what differs from run to run.</summary>
    private static string Stable(string output) => Varying().Replace(output, "");

    [GeneratedRegex(
        @"^(?<before>[^\n]*)\n+```(?<language>\w*)\n(?<code>.*?)\n```$",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex Block();

    [GeneratedRegex("`(?<file>[^`]+)`, above `(?<line>[^`]+)`:$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Place();

    [GeneratedRegex(
        """
        [0-9a-f-]{36}               # a lot's identifier
        | (?<=pid\s)\d+
        | \d{4}-\d\d-\d\dT[^"]+     # a time
        | (?<=Duration:)[^-]+
        | (?<=\s127\.0\.0\.1:).*    # a replica's port and status
        | \s
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex Varying();
}
