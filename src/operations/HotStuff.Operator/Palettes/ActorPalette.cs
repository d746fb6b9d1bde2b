using System.ComponentModel;
using HotStuff.Cluster;
using static HotStuff.Operator.OperatorPalettes;

namespace HotStuff.Operator;

/// <summary><c>actor</c>: actors of consensus (<c>hotstuff</c>) and of the management cluster (<c>ops</c>).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ActorPalette : ICommandPalette
{
    private const int MaxLines = 10_000;

    private static readonly CommandOption Depth = new("-d", "--depth", "DEPTH", "The number of levels to list, 0 to 100 (default 4)");
    private static readonly CommandOption Start = new(
        "-s", "--start", "PATH", "The path to start from, such as akka://hotstuff/user, or /user for both actor systems");

    /// <inheritdoc/>
    public string Name => "actor";

    /// <inheritdoc/>
    public string Description => "The actors of this node";

    /// <inheritdoc/>
    public IReadOnlyList<OperatorCommand> Commands { get; } =
    [
        Command("hierarchy", "Lists actors by path", Hierarchy, Depth, Start),
        Command("count", "Counts the actors in each actor system", Count),
    ];

    private static CommandResult Hierarchy(OperatorContext context, CommandArguments arguments)
    {
        var (start, depth) = (arguments.Text(Start), arguments.Number(Depth, 4, 0, 100));
        var paths = context.Member.Systems.SelectMany(system => ActorTree.Paths(system, start, depth)).Take(MaxLines + 1).ToArray();
        return paths.Length switch
        {
            0 => throw new CommandProblemException($"there is no actor at '{start}'; 'actor hierarchy -d 2' lists the top-level paths"),
            > MaxLines => CommandResult.Lines(paths.Take(MaxLines), "output truncated; use -d and -s to list fewer actors"),
            _ => CommandResult.Lines(paths),
        };
    }

    private static CommandResult Count(OperatorContext context)
    {
        var counts = context.Member.Systems.Select(system => new
        {
            System = system.Name,
            Actors = ActorTree.Paths(system).Count(),
        }).ToArray();
        return CommandResult.Table(counts, $"Count: {counts.Sum(count => count.Actors)} actors");
    }
}
