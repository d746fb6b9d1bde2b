using System.CommandLine;
using HotStuff.Crypto;

namespace HotStuff.Benchmarks;

/// <summary><c>benchmarks/run.sh experiment</c>: runs and summarizes a matrix of benchmarks.</summary>
internal sealed class ExperimentCommand : HostCommand
{
    // The time per run for starting and stopping a cluster, and comparing its replicas.
    private static readonly TimeSpan AroundEachRun = TimeSpan.FromSeconds(10);

    private readonly Argument<string> _file = new("FILE") { Description = "The experiment file, e.g. benchmarks/experiments/quick.json" };
    private readonly Option<string?> _out = NewOption.OptionalText(
        "--out", "The directory for results, including those of earlier runs; by default results/NAME, after the experiment", "DIR");
    private readonly Option<int?> _repeats = NewOption.OptionalInteger(
        "--repeats", "The number of runs per combination, overriding the experiment file", 1, 1000);
    private readonly Option<string?> _only = NewOption.OptionalText(
        "--only", "Runs only the combinations whose names contain this text, for example rate=100", "NAME");
    private readonly Option<int> _seed = NewOption.Integer("--seed", "The random seed for the order of the runs", 1, 0, int.MaxValue);
    private readonly Option<bool> _dryRun = NewOption.Flag("--dry-run", "Lists the runs without starting them");
    private readonly Option<int?> _basePort = NewOption.OptionalInteger(
        "--base-port", "Uses a range of 500 ports that starts here for all runs, instead of the default ports", 1024, PortPlan.MaxBasePort);
    private readonly Option<string[]> _markdown = NewOption.RepeatableText(
        "--markdown",
        "Writes the command line, version, hardware and results to the experiment's section of a Markdown file; may be repeated",
        "FILE");
    private readonly AttackBenchCommand _bench = new();

    public ExperimentCommand()
        : base(
            "experiment",
            "Runs bench for every combination of options in an experiment file, and writes raw results, tables and charts. "
            + "Resumes an interrupted experiment.")
    {
        Arguments.Add(_file);
        Add(_out, _repeats, _only, _seed, _dryRun, _basePort, _markdown);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "benchmarks/run.sh experiment benchmarks/experiments/quick.json",
        "benchmarks/run.sh experiment benchmarks/experiments/rates.json --out ./results/rates --repeats 5",
        "benchmarks/run.sh experiment benchmarks/experiments/replicas.json --only replicas=4 --dry-run",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var file = arguments.GetRequiredValue(_file);
        var definition = ExperimentFile.Load(file);
        var plan = definition.Plan(
            arguments.GetValue(_repeats) ?? definition.Repeats, arguments.GetValue(_seed), arguments.GetValue(_only));
        if (plan.Count == 0)
            throw ProblemException.Usage(
                $"--only is '{arguments.GetValue(_only)}'; "
                + $"no combination of {file} has that in its name, such as {definition.Combinations()[0].Name}");
        // Validates all combinations first, so that a mistake does not surface hours later.
        var specs = plan.Select(run => run.Combination).DistinctBy(combination => combination.Name)
            .ToDictionary(
                combination => combination.Name,
                combination => Read(combination, file, arguments.GetValue(_basePort)),
                StringComparer.Ordinal);

        var expected = TimeSpan.FromSeconds(
            plan.Sum(run => (specs[run.Combination.Name].Warmup + specs[run.Combination.Name].Duration + AroundEachRun).TotalSeconds));
        Terminal.Line($"{definition.Name}: {definition.Description}");
        Terminal.Line($"{plan.Count} runs, about {expected:h\\:mm\\:ss}");
        if (arguments.GetValue(_dryRun))
        {
            foreach (var run in plan)
                Terminal.Line($"{run.FileName}: benchmarks/run.sh bench {string.Join(' ', run.Combination.Arguments)}");
            return ExitCode.Ok;
        }

        var directory = arguments.GetValue(_out) ?? Path.Combine("results", definition.Name);
        CommonOptions.MakeDirectory(_out.Name, directory);
        var pages = arguments.GetValue(_markdown) ?? [];
        foreach (var page in pages)
            CommonOptions.RequireWritable(_markdown, page);
        Precompilation.NoteIfMissing();
        var experiment = new ExperimentRun(definition, directory, combination =>
            new BenchRun(specs[combination.Name], log: _ => { }, show: (work, _, _) => work).RunAsync(cancellationToken));
        if (await experiment.RunAsync(plan, cancellationToken) is > 0 and var failed)
            throw new ProblemException(
                $"{failed} of {plan.Count} runs failed; "
                + $"results.csv in {directory} has the reasons, and removing a run's file from raw/ repeats that run");
        foreach (var page in pages)
            experiment.WriteSection(plan, page, $"benchmarks/run.sh {string.Join(' ', arguments.Tokens.Select(token => token.Value))}");
        return ExitCode.Ok;
    }

    /// <summary>A file of places that is not in the working directory is taken from the experiment's directory.</summary>
    private static BenchOption Locate(BenchOption option, string experiment) =>
        option is { Name: "places", Value: { } path } && !File.Exists(path)
            ? option with { Value = Path.Combine(Path.GetDirectoryName(experiment) ?? "", path) }
            : option;

    private BenchSpec Read(Combination combination, string file, int? basePort)
    {
        var port = basePort is { } given ? (string[])["--base-port", $"{given}"] : [];
        var parsed = _bench.Parse([.. combination.Options.SelectMany(option => Locate(option, file).Words), .. port]);
        try
        {
            if (parsed.Errors.Count > 0)
                throw new ProblemException(parsed.Errors[0].Message);
            return _bench.Files.FirstOrDefault(parsed.IsGiven) is { } output
                ? throw new ProblemException($"{output.Name} is for bench alone; an experiment writes all results")
                : _bench.Read(parsed);
        }
        catch (ProblemException problem)
        {
            throw ProblemException.Usage($"{file}: {combination.Name}: {problem.Message}");
        }
    }
}
