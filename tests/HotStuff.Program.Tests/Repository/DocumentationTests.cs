using System.Text.Json;
using System.Text.RegularExpressions;
using HotStuff.Cluster;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Host;
using HotStuff.Operator;

namespace HotStuff.Repository.Tests;

/// <summary>What the documentation names is there.</summary>
public sealed partial class DocumentationTests
{
    [Fact]
    public void Every_command_line_parses()
    {
        var lines = CommandLines.InDocumentation().ToArray();

        Assert.Contains(lines, line => line.Source == "README.md");
        Assert.All(lines, line => Assert.True(Program.CommandLine.Parse(line.Arguments).Errors.Count == 0, $"{line.Source}: {line.Text}"));
    }

    [Fact]
    public void The_program_has_the_version_that_the_changelog_begins_with() =>
        Assert.Equal(Checkout.Read("CHANGELOG.md").Split("\n## ")[1].Split('\n')[0].Trim(), ProgramVersion.Text.Split('+')[0]);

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
        var section = TextOf("rejections.md").Split("\n## ").Single(text => text.StartsWith(heading + "\n", StringComparison.Ordinal));

        Assert.Equal(
            Enum.GetNames(reasons).Select(JsonNamingPolicy.CamelCase.ConvertName).Order(StringComparer.Ordinal),
            Reason().Matches(section).Select(row => row.Groups["name"].Value).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Every_documented_option_exists()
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

    private static string TextOf(string page) => CommandLines.Texts().Single(text => Path.GetFileName(text.Path) == page).Text;

    [GeneratedRegex("^HOTSTUFF__[A-Z_]+", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Variable();

    [GeneratedRegex(@"^hotstuff(\.[a-z-]+)+$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Key();

    [GeneratedRegex("^\\| `(?<name>[a-zA-Z]+)` \\|", RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Reason();
}
