using Akka.Actor;
using static HotStuff.Operator.OperatorPalettes;

namespace HotStuff.Operator;

/// <summary><c>actor</c>: actors of consensus (<c>hotstuff</c>), the management cluster (<c>ops</c>) and the application.</summary>
internal sealed class ActorPalette : ICommandPalette
{
    private const int MaxLines = 10_000;

    private static readonly CommandOption Depth = new("-d", "--depth", "DEPTH", "The number of levels to list, 0 to 100 (default 4)");
    private static readonly CommandOption Start = new(
        "-s", "--start", "PATH", "The path to start from, such as akka://hotstuff/user, or /user for all actor systems");
    private static readonly CommandOption Sought = new(
        "-p", "--path", "PATH", "The actor's path, such as /user/consensus", IsRequired: true);

    public string Name => "actor";

    public string Description => "The actors of this node";

    public IReadOnlyList<OperatorCommand> Commands { get; } =
    [
        Command("hierarchy", "Lists actors by path, with the roles of the main ones", Hierarchy, Depth, Start),
        Command("count", "Counts the actors in each actor system", Count),
        Command("system", "Lists the actor systems, with their addresses and uptimes", Systems),
        Command("alive", "Fails unless an actor runs at a path", Alive, Sought),
    ];

    private static CommandResult Hierarchy(OperatorContext context, CommandArguments arguments)
    {
        var actors = Find(context, arguments.Text(Start), arguments.Number(Depth, 4, 0, 100));
        var shown = actors.Take(MaxLines).ToArray();
        var note = actors.Length > MaxLines ? "output truncated; use -d and -s to list fewer actors" : null;
        return CommandResult.Lines(shown.Select(actor => actor.Path), note) with { Remarks = [.. shown.Select(actor => actor.Role)] };
    }

    private static CommandResult Alive(OperatorContext context, CommandArguments arguments) =>
        CommandResult.Lines(Find(context, arguments.Text(Sought), depth: 0).Select(actor => $"{actor.Path} is alive"));

    private static (string Path, string? Role)[] Find(OperatorContext context, string? start, int depth)
    {
        var actors = context.AllSystems.SelectMany(system => ActorTree.Actors(system, start, depth)).Take(MaxLines + 1).ToArray();
        return actors.Length > 0
            ? actors
            : throw new CommandProblemException($"there is no actor at '{start}'; 'actor hierarchy -d 2' lists the top-level paths");
    }

    private static CommandResult Systems(OperatorContext context) => CommandResult.Table(context.AllSystems.Select(system => new
    {
        System = system.Name,
        Address = ((ExtendedActorSystem)system).Provider.DefaultAddress.ToString(),
        UptimeSeconds = Math.Round(system.Uptime.TotalSeconds, 1),
    }));

    private static CommandResult Count(OperatorContext context)
    {
        var counts = context.AllSystems.Select(system => new
        {
            System = system.Name,
            Actors = ActorTree.Paths(system).Count(),
        }).ToArray();
        return CommandResult.Table(counts, $"Count: {counts.Sum(count => count.Actors)} actors");
    }
}
