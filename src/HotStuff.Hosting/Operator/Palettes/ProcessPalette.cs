using static HotStuff.Operator.OperatorPalettes;

namespace HotStuff.Operator;

/// <summary><c>hotstuff</c> without a replica: the part of <see cref="HotStuffPalette"/> that acts on the process.</summary>
internal sealed class ProcessPalette : ICommandPalette
{
    public static OperatorCommand Kill { get; } =
        Command("kill", "Terminates the process immediately, as in a crash", Terminate) with { Changes = true };

    public string Name => "hotstuff";

    public string Description => "The process of this node";

    public IReadOnlyList<OperatorCommand> Commands { get; } = [Kill];

    private static CommandResult Terminate(OperatorContext context) =>
        CommandResult.Line($"{context.Name} is terminating") with { Afterwards = context.Kill };
}
