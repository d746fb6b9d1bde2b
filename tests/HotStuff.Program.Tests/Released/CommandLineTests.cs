using System.CommandLine;
using HotStuff.Operator;

namespace HotStuff.Released.Tests;

/// <summary>What people and scripts type.</summary>
public sealed class CommandLineTests
{
    [Fact]
    public void Every_released_command_and_option_still_exists() => ReleasedList.Holds("options.txt", OptionsOf(Host.Program.CommandLine.Create(), "hotstuff"));

    [Fact]
    public void Every_command_line_still_parses()
    {
        var root = Host.Program.CommandLine.Create();

        Assert.All(ReleasedList.Read("command-lines.txt"), line => Assert.Empty(root.Parse(CommandLines.Arguments(line)!).Errors));
    }

    [Fact]
    public void Every_operator_command_is_there() => ReleasedList.Holds("operator-commands.txt",
        from palette in OperatorPalettes.All
        from command in palette.Commands
        let name = $"{palette.Name} {command.Name}"
        let options = command.Options.SelectMany(
            option => new[] { option.Name, option.LongName }, (option, word) => $"{name} {word}{(option.Value is null ? "" : " VALUE")}")
        let choices = command.Choices.Select(choice => $"{name} {choice}")
        from line in options.Concat(choices).Prepend(command.Operand is null ? name : $"{name} [OPERAND]")
        select line);

    // What is hidden is between the program and the processes that it starts.
    private static IEnumerable<string> OptionsOf(Command command, string path) =>
    [
        path,
        // An argument may accept more than it did.
        .. from argument in command.Arguments.Index()
           let arity = argument.Item.Arity
           from min in new[] { arity.MinimumNumberOfValues, 1 }.Where(min => min >= arity.MinimumNumberOfValues).Distinct()
           from max in new[] { arity.MaximumNumberOfValues, 1 }.Distinct()
           select $"{path} <{argument.Index + 1}: {min} to {max}>",
        .. command.Options.Where(option => !option.Hidden).SelectMany(
            option => option.Aliases.Prepend(option.Name), (option, name) => $"{path} {name}{(TakesValue(option) ? " VALUE" : "")}"),
        .. command.Subcommands.Where(below => !below.Hidden).SelectMany(below => OptionsOf(below, $"{path} {below.Name}")),
    ];

    private static bool TakesValue(Option option) => option.Arity.MaximumNumberOfValues > 0 && option.ValueType != typeof(bool);
}
