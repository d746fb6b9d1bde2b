using System.CommandLine;
using HotStuff.Consensus;

namespace HotStuff.Laboratory;

/// <summary><c>hotstuff simulate</c>: checks clusters under faults in virtual time, and replays violations.</summary>
internal sealed class SimulateCommand : HostCommand
{
    private readonly SimulateOptions _options = new();
    private readonly Func<IProtocolRules>? _rules;

    /// <summary>Tests pass deliberately broken rules.</summary>
    public SimulateCommand(Func<IProtocolRules>? rules = null)
        : base(
            "simulate",
            "Runs clusters in virtual time with faults that a seed decides, checks every invariant at every step, and replays what breaks.")
    {
        _rules = rules;
        foreach (var option in _options.All)
            Options.Add(option);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff simulate --seeds 1..10000",
        "hotstuff simulate --protocol hotstuff2 --replicas 7 --faults loss,crash,disk --json simulate.json",
        "hotstuff simulate --protocol basic --seed 42 --trace",
        "hotstuff simulate --protocol hotstuff2 --twins",
        "hotstuff simulate --protocol hotstuff2 --twins --seed 81720 --trace",
        "hotstuff simulate --protocol basic --scenario view-change --trace --mermaid view-change.mmd",
        "hotstuff simulate --protocol chained --scenario view-change --page view-change.html",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        _options.Check(arguments);
        var request = _options.Read(arguments) with { Rules = _rules };
        if (request.Scenario is not null)
            await ScenarioSimulation.RunAsync(request, cancellationToken);
        else if (request.Twins)
            await TwinsSimulation.RunAsync(request, cancellationToken);
        else
            await SeedSimulation.RunAsync(request, cancellationToken);
        return ExitCode.Ok;
    }
}
