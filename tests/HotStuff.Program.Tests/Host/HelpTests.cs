using System.CommandLine;

namespace HotStuff.Host.Tests;

public sealed class HelpTests
{
    [Fact]
    public async Task Commands_are_grouped_by_task_with_one_short_line_each()
    {
        var help = await HelpAsync();

        Assert.Equal(["demo", "up", "down", "kv"], Section(help, "Try it"));
        Assert.Equal(["node", "seed", "signer", "settings"], Section(help, "Run a node"));
        Assert.Equal(["bench", "simulate", "replay"], Section(help, "Test and measure"));
        Assert.All(help.SkipWhile(line => line != "Try it:"), line => Assert.InRange(line.Length, 0, 80));
    }

    [Theory]
    [InlineData("keygen")]
    [InlineData("provision")]
    [InlineData("member", "assemble")]
    [InlineData("up")]
    [InlineData("bench")]
    public async Task Commands_that_create_a_chain_show_its_options_and_defaults_under_one_heading(params string[] command)
    {
        var help = await HelpAsync(command);

        Assert.All(["--protocol", "--batch", "--checkpoints"], option => Assert.Contains(option, Section(help, "Chain options")));
        Assert.All(
            ["hotstuff2", "4000", "pages"],
            value => Assert.Contains(help, line => line.EndsWith($"[default: {value}]", StringComparison.Ordinal)));
    }

    [Fact]
    public Task Every_command_and_option_is_listed_unless_it_is_hidden() => AssertListedAsync(Program.CommandLine.Create(), []);

    [Fact]
    public void A_description_wraps_within_its_column()
    {
        using var output = new StringWriter { NewLine = "\n" };

        new HelpWriter(output, width: 16).Table([("Options", "--one", "aaa bbb ccc")]);

        Assert.Equal("Options:\n  --one  aaa bbb\n         ccc\n\n", output.ToString());
    }

    private static async Task AssertListedAsync(Command command, string[] path)
    {
        var listed = (await HelpAsync(path)).SelectMany(line => line.Split("  ").Skip(1).Take(1))
            .Where(cell => !cell.StartsWith("hotstuff ", StringComparison.Ordinal))
            .Select(cell => cell.Split(", ")[^1].Split(' ')[0]).ToHashSet(StringComparer.Ordinal);
        foreach (var symbol in command.Options.Concat<Symbol>(command.Subcommands))
            Assert.Equal((command.Name, symbol.Name, !symbol.Hidden), (command.Name, symbol.Name, listed.Contains(symbol.Name)));
        Assert.All(command.Options.Where(option => !option.Hidden && option.Arity.MinimumNumberOfValues > 0), option => Assert.NotNull(option.HelpName));
        foreach (var child in command.Subcommands)
            await AssertListedAsync(child, [.. path, child.Name]);
    }

    private static async Task<string[]> HelpAsync(params string[] command)
    {
        await using var output = new StringWriter { NewLine = "\n" };
        Assert.Equal(0, await Program.CommandLine.Parse([.. command, "--help"]).InvokeAsync(new() { Output = output }));
        return output.ToString().Split('\n');
    }

    private static IEnumerable<string> Section(string[] help, string heading) =>
        help.SkipWhile(line => line != $"{heading}:").Skip(1).TakeWhile(line => line.Length > 0).Select(line => line.Split(' ')[2]);
}
