using System.CommandLine;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.NodeSimulation;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary><c>hotstuff simulate</c>: checks clusters under faults in virtual time, and replays violations.</summary>
internal sealed class SimulateCommand : HostCommand
{
    private const string AnyLeaders = "any";

    private readonly Option<string> _protocol = NewOption.Choice(
        "--protocol",
        "The protocol variant; with --nodes, each seed chooses by default",
        WorldSpec.NewChain.Protocol,
        [.. ProtocolRules.Names]);

    private readonly Option<string> _leaders = NewOption.Choice(
        "--leaders", "The leader election policy (any lets the seed choose)", AnyLeaders, [.. LeaderElections.Names, AnyLeaders]);

    private readonly Option<int> _replicas = NewOption.Integer(
        "--replicas", "The number of replicas; with --nodes, some seeds have 7 by default", 4, 1, 64);

    private readonly Option<(long First, long Last)> _seeds = SeedsOption();
    private readonly Option<string[]> _faults = FaultsOption();
    private readonly Option<int?> _seed = NewOption.OptionalInteger("--seed", "Runs one seed only", 0, int.MaxValue);

    private readonly Option<bool> _nodes = NewOption.Flag(
        "--nodes", "Runs whole nodes, the client library and a typed service, instead of the protocol alone; much slower");

    private readonly Option<bool> _lanes = NewOption.Flag(
        "--lanes", "Disseminates every batch, regardless of the threshold that the seed chooses");

    private readonly Option<bool> _trace = NewOption.Flag(
        "--trace",
        "Prints the run of --seed or --scenario as a sequence diagram; for a violation, prints the shortest schedule found");

    private readonly Option<bool> _twins = NewOption.Flag(
        "--twins",
        "Runs Twins scenarios instead: with 4 replicas, the exhaustive set or the part that --seeds selects; "
            + "with more replicas, one random scenario per seed");

    private readonly Option<string?> _scenario = NewOption.OptionalText(
        "--scenario", $"Runs a small fixed scenario instead: {string.Join(", ", Scenarios.Names)}", "NAME");

    private readonly Option<string?> _mermaid = NewOption.OptionalText(
        "--mermaid", "Writes the run of --seed or --scenario to a file, as a Mermaid sequence diagram", "FILE");

    private readonly Option<string?> _page = NewOption.OptionalText(
        "--page", "Writes the run of --seed, or a longer version of --scenario, as an HTML file that a browser can replay", "FILE");

    private readonly Option<string?> _json = CommonOptions.Json();

    private readonly Func<IProtocolRules>? _rules;

    /// <summary>Tests pass deliberately broken rules.</summary>
    public SimulateCommand(Func<IProtocolRules>? rules = null)
        : base(
            "simulate",
            "Simulates clusters in virtual time with seeded faults, checks every invariant at every step, and replays violations.")
    {
        _rules = rules;
        Add(_protocol, _leaders, _replicas, _seeds, _faults, _nodes, _lanes, _seed, _trace, _twins, _scenario, _mermaid, _page, _json);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff simulate --seeds 1..10000",
        "hotstuff simulate --replicas 7 --faults loss,crash,disk --json simulate.json",
        "hotstuff simulate --protocol basic --seed 42 --trace",
        "hotstuff simulate --nodes --seeds 1..200",
        "hotstuff simulate --nodes --faults crash,liars --seed 42 --trace",
        "hotstuff simulate --twins",
        "hotstuff simulate --twins --seed 81720 --trace",
        "hotstuff simulate --protocol basic --scenario view-change --trace --mermaid view-change.mmd",
        "hotstuff simulate --protocol chained --scenario view-change --page view-change.html",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var scenario = arguments.GetValue(_scenario);
        if (scenario is not null)
            CheckScenario(arguments, scenario);
        else
            CheckSeeds(arguments);
        CommonOptions.RequireWritable(arguments, _json, _mermaid, _page);

        var (first, last) = arguments.GetValue(_seed) is { } seed ? (seed, seed) : arguments.GetValue(_seeds);
        if (arguments.GetValue(_nodes))
        {
            await new NodeSimulationRun(NodeSpecOf(arguments), first, last, arguments.GetValue(_json), cancellationToken)
                .RunAsync(arguments.GetValue(_trace));
            return ExitCode.Ok;
        }

        var spec = WorldSpec.NewChain with
        {
            Protocol = arguments.GetRequiredValue(_protocol),
            Leaders = arguments.GetRequiredValue(_leaders) is var leaders and not AnyLeaders ? leaders : null,
            Replicas = arguments.GetValue(_replicas),
            Faults = arguments.GetRequiredValue(_faults),
            Lanes = arguments.GetValue(_lanes),
            Rules = _rules,
        };
        var run = new SimulationRun(spec, first, last, DisplayOf(arguments), arguments.GetValue(_json), cancellationToken);
        if (scenario is not null)
            await run.ScenarioAsync(scenario);
        else if (arguments.GetValue(_twins))
            await run.TwinsAsync(areSeedsGiven: arguments.IsGiven(_seed) || arguments.IsGiven(_seeds));
        else
            await run.SeedsAsync();
        return ExitCode.Ok;
    }

    private NodeSpec NodeSpecOf(ParseResult arguments) => new()
    {
        Protocol = arguments.IsGiven(_protocol) ? arguments.GetRequiredValue(_protocol) : null,
        Replicas = arguments.IsGiven(_replicas)
            ? CommonOptions.ReplicasOf(arguments, _replicas, arguments.GetRequiredValue(_protocol))
            : null,
        Faults = arguments.IsGiven(_faults) ? arguments.GetRequiredValue(_faults) : NodeSpec.AllFaults,
    };

    private RunDisplay DisplayOf(ParseResult arguments) =>
        new(arguments.GetValue(_trace), arguments.GetValue(_mermaid), arguments.GetValue(_page));

    private void CheckScenario(ParseResult arguments, string scenario)
    {
        if (!Scenarios.Names.Contains(scenario, StringComparer.Ordinal))
            throw ProblemException.Usage($"--scenario is '{scenario}'; allowed: {string.Join(", ", Scenarios.Names)}");
        var unfit = ((Option[])[_leaders, _replicas, _seeds, _faults, _nodes, _lanes, _seed, _twins, _json])
            .FirstOrDefault(arguments.IsGiven);
        if (unfit is not null)
            throw ProblemException.Usage($"{unfit.Name} applies only to seeded runs; it cannot be combined with --scenario");
    }

    private void CheckSeeds(ParseResult arguments)
    {
        if (arguments.GetValue(_nodes)
            && ((Option[])[_leaders, _lanes, _twins, _mermaid, _page]).FirstOrDefault(arguments.IsGiven) is { } other)
        {
            throw ProblemException.Usage($"{other.Name} applies only to the protocol alone; it cannot be combined with --nodes");
        }

        if (arguments.GetValue(_twins))
        {
            var unfit = ((Option[])[_leaders, _faults, _lanes]).FirstOrDefault(arguments.IsGiven);
            if (unfit is not null)
                throw ProblemException.Usage($"{unfit.Name} applies only to seeded runs; it cannot be combined with --twins");
            if (arguments.GetValue(_replicas) is < SimulationRun.ExhaustiveReplicas or > 10)
                throw ProblemException.Usage($"--replicas is '{arguments.GetValue(_replicas)}'; allowed with --twins: 4 to 10");
        }

        if (arguments.GetValue(_seed) is null && DisplayOf(arguments).IsAsked)
            throw ProblemException.Usage("--trace, --mermaid and --page show one run; they need --seed or --scenario");
        if (arguments.GetValue(_seed) is not null && arguments.IsGiven(_seeds))
            throw ProblemException.Usage("--seeds is for many seeds; it cannot be combined with --seed");
    }

    private static Option<(long, long)> SeedsOption() => new("--seeds")
    {
        Description = "The range of seeds to run, inclusive",
        HelpName = "FROM..TO",
        DefaultValueFactory = _ => (1, 1000),
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            var ends = text.Split("..");
            if (ends.Length == 2 && TryParse(ends[0], out var first) && TryParse(ends[1], out var last) && first <= last)
                return (first, last);
            result.AddError(
                $"--seeds is '{text}'; allowed: FROM..TO, whole numbers from 0 to {int.MaxValue}, the first not above the last");
            return default;
        },
    };

    private static Option<string[]> FaultsOption() => new("--faults")
    {
        Description = $"The faults to inject, separated by commas: {string.Join(", ", FaultKinds.Names)}; or all, or none. "
            + $"With --nodes: {string.Join(", ", NodeSpec.AllFaults)}",
        HelpName = "LIST",
        DefaultValueFactory = _ => [.. FaultKinds.Names],
        CustomParser = result => NewOption.ParseSeveral(
            result, "--faults", [.. result.GetValue<bool>("--nodes") ? NodeSpec.AllFaults : FaultKinds.Names], "all, none"),
    };

    private static bool TryParse(string text, out long value) =>
        Units.TryParseInteger(text, out value, out _) && value is >= 0 and <= int.MaxValue;
}
