using System.CommandLine;

namespace HotStuff.Laboratory;

/// <summary><c>hotstuff replay</c>: checks recorded steps against the proven model.</summary>
internal sealed class ReplayCommand : HostCommand
{
    private readonly Argument<string[]> _files = new("FILE")
    {
        Description = "Written by hotstuff node --record: one file of each replica, of all but f, or the directory with them",
        Arity = ArgumentArity.OneOrMore,
    };

    public ReplayCommand()
        : base("replay", "Replays the steps that nodes recorded through the proven model, which refuses what safety forbids.") =>
        Arguments.Add(_files);

    public override IReadOnlyList<string> Examples =>
        ["hotstuff replay steps", "hotstuff replay replica-0.steps replica-1.steps replica-2.steps replica-3.steps"];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        StepFolder.Replay(arguments.GetRequiredValue(_files));
        return Task.FromResult(ExitCode.Ok);
    }
}
