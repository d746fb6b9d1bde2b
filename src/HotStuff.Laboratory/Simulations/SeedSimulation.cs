using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>Runs seeded simulations and reports their results.</summary>
internal static class SeedSimulation
{
    /// <exception cref="ProblemException">An invariant broke.</exception>
    public static async Task RunAsync(SimulationRequest request, CancellationToken cancellationToken)
    {
        var spec = new WorldSpec
        {
            Protocol = request.Protocol,
            Leaders = request.Leaders,
            Replicas = request.Replicas,
            Faults = request.Faults,
            Rules = request.Rules,
        };
        var range = new SeedRange(spec, request.First, request.Last);
        var result = await SeedProgress.ShowAsync(
            range, Task.Run(() => range.Run(cancellationToken: cancellationToken), cancellationToken));
        if (request.ReportFile is { } file)
            await JsonReport.WriteAsync(file, Report(spec, result), cancellationToken);
        if (request.Display.IsAsked)
            await ReplayAsync(request.Display, spec, request.First, cancellationToken);
        SimulationSummary.Write(spec, result);
        if (result.Violations.Count == 0)
            return;

        if (!request.Display.Trace)
            SimulationSummary.WriteShortest(spec, result.Violations.Keys.Min());
        throw new ProblemException($"{result.Violations.Count} of {result.Seeds} seeds break an invariant");
    }

    private static async Task ReplayAsync(RunDisplay display, WorldSpec spec, long seed, CancellationToken cancellationToken)
    {
        var plan = Planner.Draw((ulong)seed, spec);
        var whole = World.Run(plan);
        if (whole.Violation is not null)
            plan = Shrinking.Shrink(whole).Plan;
        ReplayRecorder? recorder = null;
        var result = World.Run(plan, cluster => recorder = new ReplayRecorder(cluster), out var trace);
        if (display.Trace)
            SimulationSummary.Write(plan);
        await display.WritePageAsync(
            recorder!.Finish($"HotStuff, {spec.Protocol}: seed {seed}", CommandLine(spec, seed), trace, result.Violation?.Message),
            cancellationToken);
        await display.ShowAsync(trace, spec.Replicas, cancellationToken);
    }

    private static string CommandLine(WorldSpec spec, long seed)
    {
        var leaders = spec.Leaders is { } chosen ? $" --leaders {chosen}" : "";
        var faults = spec.Faults.Count == FaultKinds.Names.Count ? ""
            : spec.Faults.Count == 0 ? " --faults none"
            : $" --faults {string.Join(',', spec.Faults)}";
        return $"hotstuff simulate --protocol {spec.Protocol} --replicas {spec.Replicas}{leaders}{faults} --seed {seed} --page FILE";
    }

    private static SimulationReport Report(WorldSpec spec, SeedRangeResult result) => new(
        spec.Protocol,
        result.Seeds,
        result.Counters.Steps,
        result.Counters.Commits,
        [.. result.Violations.Select(found => new ViolationReport(found.Key, found.Value.Invariant, found.Value.Step))],
        Math.Round(result.Duration.TotalSeconds, 3));
}

/// <summary>The output of <c>hotstuff simulate --json</c>.</summary>
internal sealed record SimulationReport(
    string Protocol, long Seeds, long Steps, long Commits, IReadOnlyList<ViolationReport> Violations, double Seconds);

/// <summary>A violated invariant, with its seed and step.</summary>
internal sealed record ViolationReport(long Seed, string Invariant, long Step);
