using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>Runs Twins scenarios and reports their results.</summary>
internal static class TwinsSimulation
{
    /// <summary>The number of replicas for which there is an exhaustive set of scenarios.</summary>
    public const int ExhaustiveReplicas = 4;

    private const int SampledRounds = 6;

    /// <exception cref="ProblemException">An invariant broke, or there is no such scenario.</exception>
    public static async Task RunAsync(SimulationRequest request, CancellationToken cancellationToken)
    {
        var (scenarios, first) = Choose(request);
        var range = new TwinsRange(scenarios, first, request.Protocol);
        var result = await SeedProgress.ShowAsync(range, Task.Run(() => range.Run(cancellationToken), cancellationToken), "scenarios");
        if (request.ReportFile is { } file)
            await JsonReport.WriteAsync(file, Report(request.Protocol, result), cancellationToken);
        if (request.Display.IsAsked)
            await ReplayAsync(request, scenarios[0], cancellationToken);
        SimulationSummary.Write(request.Protocol, request.Replicas, result);
        if (result.Violations.Count > 0)
            throw new ProblemException($"{result.Violations.Count} of {result.Scenarios} scenarios break an invariant");
    }

    private static (IReadOnlyList<TwinsScenario> Scenarios, long First) Choose(SimulationRequest request)
    {
        var (first, last, replicas) = (request.First, request.Last, request.Replicas);
        var most = Committee.Of(request.Protocol, replicas).MaxFaulty;
        if (replicas > ExhaustiveReplicas)
        {
            return ([.. Enumerable.Range(0, (int)(last - first + 1))
                .Select(i => TwinsGenerator.Sampled(replicas, most, SampledRounds, first + i).First())], first);
        }

        IReadOnlyList<TwinsScenario> all = [.. TwinsGenerator.Exhaustive()];
        if (!request.AreSeedsGiven)
            return (all, 1);
        return first >= 1 && last <= all.Count
            ? ([.. all.Skip((int)first - 1).Take((int)(last - first + 1))], first)
            : throw ProblemException.Usage(
                $"the exhaustive set has no scenario {(first < 1 ? first : last)}; allowed are 1 to {all.Count}");
    }

    private static async Task ReplayAsync(SimulationRequest request, TwinsScenario scenario, CancellationToken cancellationToken)
    {
        var (protocol, number, display) = (request.Protocol, request.First, request.Display);
        Tracer? tracer = null;
        ReplayRecorder? recorder = null;
        var result = TwinsRun.Run(
            scenario, protocol, cluster => (tracer, recorder) = (new Tracer(cluster), new ReplayRecorder(cluster)));
        if (display.Trace)
            SimulationSummary.Write(scenario);
        var command = $"hotstuff simulate --protocol {protocol} --replicas {request.Replicas} --twins --seed {number} --page FILE";
        await display.WritePageAsync(
            recorder!.Finish($"HotStuff, {protocol}: twins, scenario {number}", command, tracer!.Events, result.Violation),
            cancellationToken);
        await display.ShowAsync(tracer.Events, scenario.Nodes, cancellationToken);
    }

    private static SimulationReport Report(string protocol, TwinsRangeResult result) => new(
        protocol,
        result.Scenarios,
        result.Steps,
        result.Commits,
        [.. result.Violations.Select(found => new ViolationReport(found.Key, found.Value.Violation!.Split(':')[0], found.Value.Steps))],
        Math.Round(result.Duration.TotalSeconds, 3));
}
