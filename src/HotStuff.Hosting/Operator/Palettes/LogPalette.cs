using static HotStuff.Operator.OperatorPalettes;

namespace HotStuff.Operator;

/// <summary><c>log</c>: the log of the node's process.</summary>
internal sealed class LogPalette : ICommandPalette
{
    private static readonly CommandOption Past = new(
        "-n", "--lines", "N", $"The number of recent lines to show, 0 to {ILogControl.MaxPast} (default 10)");

    public string Name => "log";

    public string Description => "The log of this node";

    public IReadOnlyList<OperatorCommand> Commands { get; } =
    [
        Command("tail", "Shows the most recent log lines, then prints each new line", Tail, Past),
        Command("peek", "Shows the most recent log lines", Peek, Past),
        Command("level", "Shows or changes the log level", Level)
            with { Operand = "LEVEL", Choices = ILogControl.Levels, Changes = true },
    ];

    private static LineStream Tail(OperatorContext context, CommandArguments arguments) =>
        new(context.Log.TailAsync(arguments.Number(Past, 10, 0, ILogControl.MaxPast)));

    private static CommandResult Peek(OperatorContext context, CommandArguments arguments) =>
        CommandResult.Lines(context.Log.Peek(arguments.Number(Past, 10, 0, ILogControl.MaxPast)));

    private static CommandResult Level(OperatorContext context, CommandArguments arguments)
    {
        if (arguments.Operand is not { } level)
            return CommandResult.Line(context.Log.Level);
        var before = context.Log.Level;
        context.Log.Level = level;
        foreach (var system in context.Member.Systems)
            AkkaLogs.SetLevel(system, level);
        return CommandResult.Line($"the log level is now {level}; it was {before}");
    }
}
