using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using System.Globalization;

namespace HotStuff.CommandLine;

/// <summary>Prints <c>--help</c>, with commands and options in groups, and with the command's examples.</summary>
internal sealed class GroupedHelp(IEnumerable<CommandEntry> entries) : SynchronousCommandLineAction
{
    public static IReadOnlyList<string> FirstSteps =>
    [
        "hotstuff demo",
        "hotstuff up --program bin/Shop.dll --owners alpha,beta,gamma,delta",
        "hotstuff status",
        "hotstuff pbm --dir local/alpha/operator inspect tables",
        "hotstuff down",
        "hotstuff provision --help",
    ];

    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        var command = parseResult.CommandResult.Command;
        var output = parseResult.InvocationConfiguration.Output;
        var isTerminal = output == Console.Out && !Console.IsOutputRedirected && Console.WindowWidth > 0;
        var page = new HelpWriter(output, isTerminal ? Console.WindowWidth : int.MaxValue);
        var usage = string.Join(' ', PathTo(command).Select(WithArguments));
        page.Paragraph("Description", command.Description ?? "");
        page.Lines("Usage", [$"{usage}{(command.Subcommands.Count > 0 ? " [command]" : "")} [options]"]);
        page.Table([.. Arguments(command), .. Commands(command), .. Options(command)]);
        page.Lines("Examples", command is RootCommand ? FirstSteps : (command as HostCommand)?.Examples ?? []);
        // A script whose operand happens to be -h must not take the help for success.
        return parseResult.CommandResult.Children.OfType<ArgumentResult>().Any(operand => operand.Tokens.Count > 0)
            ? throw ProblemException.Usage("nothing was done, because help was requested; to pass a word such as -h, put -- before it")
            : ExitCode.Ok;
    }

    private static Command[] PathTo(Command command) => [.. command.Parents.OfType<Command>().SelectMany(PathTo), command];

    private static IEnumerable<(string, string, string)> Arguments(Command command) =>
        from argument in PathTo(command).SelectMany(part => part.Arguments)
        let value = argument.HasDefaultValue ? argument.GetDefaultValue() : null
        select ("Arguments", $"<{argument.HelpName ?? argument.Name}>", WithDefault(argument, value));

    private static IEnumerable<(string, string, string)> Options(Command command) =>
        from owner in Enumerable.Reverse(PathTo(command))
        from option in owner.Options
        where !option.Hidden && (owner == command || option.Recursive)
        let kind = OptionGroups.Of(option)
        orderby kind
        let value = option.HasDefaultValue ? option.GetDefaultValue() : null
        select (kind == OptionGroup.Common ? "Options" : $"{kind} options", NameOf(option), WithDefault(option, value));

    private static string NameOf(Option option) =>
        string.Join(", ", option.Aliases.Where(alias => alias[0] == '-').Order(StringComparer.Ordinal).Append(option.Name))
        + (option.HelpName is { } value ? $" <{value}>" : "")
        + (option.Required ? " (REQUIRED)" : "");

    private static string WithArguments(Command command) => command.Name + string.Concat(command.Arguments.Select(argument =>
    {
        var name = $"<{argument.Name}>{(argument.Arity.MaximumNumberOfValues > 1 ? "..." : "")}";
        return argument.Arity.MinimumNumberOfValues == 0 ? $" [{name}]" : $" {name}";
    }));

    private static string WithDefault(Symbol symbol, object? value) => value switch
    {
        null or false or "" or string[] { Length: 0 } => symbol.Description ?? "",
        string[] words => WithDefault(symbol, string.Join(',', words)),
        _ => string.Create(CultureInfo.InvariantCulture, $"{symbol.Description} [default: {value}{(symbol as IQuantityOption)?.Unit}]"),
    };

    private static string HeadingOf(CommandGroup group) => group switch
    {
        CommandGroup.Try => "Try it",
        CommandGroup.SetUp => "Set up a chain",
        CommandGroup.Run => "Run a node",
        CommandGroup.Operate => "Operate a chain",
        CommandGroup.Access => "Control access",
        CommandGroup.Verify => "Verify",
        _ => "Test and measure",
    };

    private IEnumerable<(string, string, string)> Commands(Command command)
    {
        var visible = command.Subcommands.Where(child => !child.Hidden).ToList();
        return command is RootCommand
            ? entries.Where(entry => visible.Exists(child => child.Name == entry.Name)).OrderBy(entry => entry.Group)
                .Select(entry => (HeadingOf(entry.Group), entry.Name, entry.Summary))
            : visible.Select(child => ("Commands", WithArguments(child), child.Description ?? ""));
    }
}
