using System.CommandLine;
using System.Text.RegularExpressions;
using HotStuff.Host;
using HotStuff.Operator;

namespace HotStuff.Repository.Tests;

/// <summary>The commands and options that errors, hints and help texts name exist. A hint may omit required arguments.</summary>
public sealed partial class MessageTests
{
    // Where no command follows the program's name, or no subcommand follows a command.
    private static readonly string[] Prose = ["with --machine", "http cookie", "member needs", "member founds"];

    private static readonly Command Root = Program.CommandLine.Create();

    [Fact]
    public void Every_command_line_in_a_message_names_a_command_and_its_options()
    {
        var lines = Texts().SelectMany(text => Line().Matches(text)).Select(line => line.Groups["words"].Value).ToArray();

        Assert.Contains("epoch submit --force", lines);
        Assert.All(lines, line => Assert.True(IsKnown(line.Split(' ')), $"hotstuff {line}"));
    }

    [Theory]
    [InlineData("salvage")]
    [InlineData("epoch rescue")]
    [InlineData("epoch status --force")]
    [InlineData("pbm inspect nothing")]
    public void A_wrong_hint_is_noticed(string line) => Assert.False(IsKnown(line.Split(' ')));

    private static bool IsKnown(string[] words)
    {
        if (Prose.Contains(string.Join(' ', words.Take(2)), StringComparer.Ordinal))
            return true;
        var command = Root.Parse(words).CommandResult.Command;
        if (command == Root)
            return IsOperatorCommand(["hotstuff", .. words]);
        if (command is PbmCommand)
        {
            var given = PbmCommand.Read(Root.Parse(words).GetValue<string[]>("command") ?? []).Command;
            return given is [] or ["help", ..] || IsOperatorCommand([.. given]);
        }

        var options = command.Parents.OfType<Command>().SelectMany(parent => parent.Options).Where(option => option.Recursive)
            .Concat(command.Options).Select(option => option.Name).ToHashSet(StringComparer.Ordinal);
        return (command.Subcommands.Count == 0 || words.Length == 1)
            && options.IsSupersetOf(words.TakeWhile(word => word != "--").Where(word => word.StartsWith("--", StringComparison.Ordinal)));
    }

    private static bool IsOperatorCommand(string[] words) => OperatorPalettes.Catalog.Palettes.Any(palette => palette.Name == words[0]
        && (words.Length == 1 || palette.Commands.Any(command => command.Name.Split(' ')[0] == words[1])));

    /// <summary>The string literals of src, with concatenations joined, and X for each interpolated value.</summary>
    private static IEnumerable<string> Texts() =>
        from file in Directory.EnumerateFiles(Path.Combine(Checkout.Root, "src"), "*.cs", SearchOption.AllDirectories)
        where !file.Split(Path.DirectorySeparatorChar).Contains("obj", StringComparer.Ordinal)
        from line in Concatenation().Replace(File.ReadAllText(file), "").Split('\n')
        where line.Contains('"', StringComparison.Ordinal) && !line.TrimStart().StartsWith("//", StringComparison.Ordinal)
        select Hole().Replace(line[line.IndexOf('"', StringComparison.Ordinal)..], "X");

    [GeneratedRegex(
        @"(?<=[ ""'(]|\\n)hotstuff (?<words>[a-z][a-z-]*( [\w./:=-]+(,[\w.:=-]+)*)*)",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Line();

    [GeneratedRegex(@"""\s+\+ \$?""", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Concatenation();

    [GeneratedRegex(@"\{[^{}""]*\}", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Hole();
}
