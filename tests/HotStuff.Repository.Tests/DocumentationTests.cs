using System.Text.Json;
using System.Text.RegularExpressions;
using HotStuff.Cluster;
using HotStuff.Cluster.Clients;
using HotStuff.Consensus;
using HotStuff.Host;
using HotStuff.Operator;

namespace HotStuff.Repository.Tests;

/// <summary>What the documentation names is there.</summary>
public sealed partial class DocumentationTests
{
    [Fact]
    public void Every_command_line_can_be_typed()
    {
        var lines = CommandLines.InDocumentation().ToArray();

        Assert.Contains(lines, line => line.Source == "README.md");
        Assert.All(lines, line => Assert.True(Program.CommandLine.Parse(line.Arguments).Errors.Count == 0, $"{line.Source}: {line.Text}"));
    }

    [Fact]
    public void Every_operator_command_can_be_given_and_is_documented()
    {
        var catalog = OperatorPalettes.Catalog;
        var given = CommandLines.InDocumentation().Where(line => line.Arguments[0] == "pbm")
            .Select(line => Program.CommandLine.Create().Parse(line.Arguments).GetValue<string[]>("command")!)
            .Select(words => PbmCommand.Read(words).Command)
            .Where(command => command.Count > 0 && command[0] != "help")
            .Select(command => catalog.Find(command).Command)
            .ToHashSet();

        Assert.All(catalog.Palettes.SelectMany(palette => palette.Commands), command => Assert.Contains(command, given));
        var reference = TextOf("operator-commands.md");
        var usages = catalog.Palettes.SelectMany(palette => palette.Commands.Select(command => $"{palette.Name} {command.Usage}"));
        Assert.All(usages, usage => Assert.Contains($"| {usage} |", reference, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Protocol inputs", typeof(Refusal))]
    [InlineData("Handshakes between replicas", typeof(LinkRefusal))]
    [InlineData("Transport", typeof(TransportRefusal))]
    [InlineData("Connections of clients", typeof(ClientDisconnect))]
    public void Every_reason_in_the_metrics_is_explained(string heading, Type reasons)
    {
        var section = TextOf("metrics.md").Split("\n### ")
            .Single(text => text.StartsWith(heading + "\n", StringComparison.Ordinal)).Split("\n## ")[0];

        Assert.Equal(
            Enum.GetNames(reasons).Select(JsonNamingPolicy.CamelCase.ConvertName).Order(StringComparer.Ordinal),
            Reason().Matches(section).Select(row => row.Groups["name"].Value).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Every_option_is_one_of_a_command()
    {
        var root = Program.CommandLine.Create();
        var options = root.Subcommands
            .SelectMany(command => command.Options.Concat(command.Subcommands.SelectMany(operation => operation.Options)))
            .Concat(root.Options)
            .Select(option => option.Name)
            .ToHashSet(StringComparer.Ordinal);
        var named = CommandLines.InlineCode().Select(code => code.Text.Split(' ')[0]).Where(word => word.StartsWith("--", StringComparison.Ordinal)).ToArray();

        Assert.NotEmpty(named);
        Assert.All(named, option => Assert.Contains(option, options));
    }

    [Fact]
    public void Every_setting_and_its_environment_variable_is_in_the_reference()
    {
        var named = CommandLines.InlineCode().Select(code => code.Text)
            .Select(text => Variable().Match(text) is { Success: true } variable ? NodeConfiguration.KeyOf(variable.Value) : text)
            .Where(text => Key().IsMatch(text))
            .ToArray();

        Assert.Contains("hotstuff.data-directory", named);
        Assert.All(named, key => Assert.Contains(key, NodeConfiguration.Keys));
    }

    [Fact]
    public void Every_file_that_is_linked_to_is_there()
    {
        var links = CommandLines.Texts()
            .SelectMany(file => Link().Matches(file.Text).Select(match => Path.Combine(Path.GetDirectoryName(file.Path)!, match.Groups["target"].Value)))
            .ToArray();

        Assert.NotEmpty(links);
        Assert.All(links, link => Assert.True(File.Exists(link), link));
    }

    [Fact]
    public void Every_heading_that_is_linked_to_is_there()
    {
        var links = CommandLines.Texts()
            .SelectMany(file => HeadingLink().Matches(file.Text).Select(match => (
                File: match.Groups["target"].Value is { Length: > 0 } target ? Path.Combine(Path.GetDirectoryName(file.Path)!, target) : file.Path,
                Heading: match.Groups["heading"].Value)))
            .ToArray();

        Assert.NotEmpty(links);
        Assert.All(links, link => Assert.Contains(link.Heading, Headings(link.File)));
    }

    /// <summary>The headings of a page as links write them: lower case, a hyphen for each space, and no other punctuation.</summary>
    private static IEnumerable<string> Headings(string file) =>
        from line in File.ReadLines(file)
        where line.StartsWith('#')
        let words = line.TrimStart('#').Trim().ToLowerInvariant().Replace(' ', '-')
        select string.Concat(words.Where(character => char.IsLetterOrDigit(character) || character is '-' or '_'));

    private static string TextOf(string page) => CommandLines.Texts().Single(text => Path.GetFileName(text.Path) == page).Text;

    [GeneratedRegex("^HOTSTUFF__[A-Z_]+", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Variable();

    [GeneratedRegex(@"^hotstuff(\.[a-z-]+)+$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Key();

    [GeneratedRegex("^\\| `(?<name>[a-zA-Z]+)` \\|", RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Reason();

    [GeneratedRegex(@"\]\((?<target>[^):#]+)\)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Link();

    [GeneratedRegex(@"\]\((?<target>[^):#]*)#(?<heading>[^)]+)\)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex HeadingLink();
}
