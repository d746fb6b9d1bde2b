using System.Text.Json;
using System.Text.Json.Serialization;
using HotStuff.Consensus;
using HotStuff.Simulation;
using HotStuff.Web;
using Spectre.Console;

namespace HotStuff.Laboratory;

/// <summary>One run of <c>hotstuff simulate</c>, over the seeds or Twins scenarios from first to last, both included.</summary>
internal sealed class SimulationRun(
    WorldSpec spec, long first, long last, RunDisplay display, string? reportFile, CancellationToken cancellationToken)
{
    /// <summary>The number of replicas for which there is an exhaustive set of Twins scenarios.</summary>
    public const int ExhaustiveReplicas = 4;

    private const int SampledRounds = 6;

    // Keep the default encoder, which escapes the characters that could close the enclosing script element.
    private static readonly JsonSerializerOptions PageJson =
        new(JsonSerializerDefaults.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    /// <summary>Shows a small fixed scenario, by default as a trace. A replay page uses the scenario's longer version.</summary>
    public async Task ScenarioAsync(string scenario)
    {
        if (display.PageFile is not null)
        {
            ReplayRecorder? recorder = null;
            var events = Demonstration.Run(scenario, spec.Protocol, cluster => recorder = new ReplayRecorder(cluster));
            var title = scenario == "view-change" ? "a dead leader" : "commands without faults";
            await WritePageAsync(recorder!, title, $"--scenario {scenario}", events, violation: null);
        }

        var asText = display.Trace || !display.IsAsked;
        if (asText || display.MermaidFile is not null)
            await WriteDiagramsAsync(Scenarios.Run(scenario, spec.Protocol), Scenarios.Replicas, asText);
    }

    /// <exception cref="ProblemException">An invariant was violated.</exception>
    public async Task SeedsAsync()
    {
        var range = new SeedRange(spec, first, last);
        var result = await ProgressDisplay.ShowAsync(
            range, Task.Run(() => range.Run(cancellationToken: cancellationToken), cancellationToken));
        var violations = result.Violations.Select(found => new Violation(found.Key, found.Value.Invariant, found.Value.Step));
        await ReportAsync(result.Seeds, result.Counters.Steps, result.Counters.Commits, violations, result.Duration);
        if (display.IsAsked)
            await ReplaySeedAsync();
        SimulationSummary.Write(spec, result);
        if (result.Violations.Count == 0)
            return;

        if (!display.Trace)
            WriteShortest(result.Violations.Keys.Min());
        throw new ProblemException($"{result.Violations.Count} of {result.Seeds} seeds break an invariant");
    }

    /// <exception cref="ProblemException">An invariant was violated, or there is no such scenario.</exception>
    public async Task TwinsAsync(bool areSeedsGiven)
    {
        var scenarios = TwinsScenarios(areSeedsGiven);
        var range = new TwinsRange(scenarios, first, spec.Protocol);
        var result = await ProgressDisplay.ShowAsync(range, Task.Run(() => range.Run(cancellationToken), cancellationToken), "scenarios");
        var violations = result.Violations.Select(
            found => new Violation(found.Key, found.Value.Violation!.Split(':')[0], found.Value.Steps));
        await ReportAsync(result.Scenarios, result.Steps, result.Commits, violations, result.Duration);
        if (display.IsAsked)
            await ReplayTwinsAsync(scenarios[0]);
        SimulationSummary.Write(spec.Protocol, spec.Replicas, result);
        if (result.Violations.Count > 0)
            throw new ProblemException($"{result.Violations.Count} of {result.Scenarios} scenarios break an invariant");
    }

    private TwinsScenario[] TwinsScenarios(bool areSeedsGiven)
    {
        var (count, size, max) = ((int)(last - first + 1), spec.Replicas, Committee.Of(spec.Protocol, spec.Replicas).MaxFaulty);
        if (size > ExhaustiveReplicas)
            return [.. Enumerable.Range(0, count).Select(i => TwinsGenerator.Sampled(size, max, SampledRounds, first + i).First())];

        TwinsScenario[] all = [.. TwinsGenerator.Exhaustive()];
        if (!areSeedsGiven)
            return all;
        return first >= 1 && last <= all.Length
            ? all[((int)first - 1)..(int)last]
            : throw ProblemException.Usage(
                $"the exhaustive set has no scenario {(first < 1 ? first : last)}; allowed: 1 to {all.Length}");
    }

    private async Task ReplaySeedAsync()
    {
        var plan = Planner.Draw((ulong)first, spec);
        if (World.Run(plan) is { Violation: not null } whole)
            plan = Shrinking.Shrink(whole).Plan;
        ReplayRecorder? recorder = null;
        var result = World.Run(plan, cluster => recorder = new ReplayRecorder(cluster), out var trace);
        if (display.Trace)
            SimulationSummary.Write(plan);
        var options = $"--replicas {spec.Replicas}{LeadersOption}{FaultsOption} --seed {first}";
        await WritePageAsync(recorder!, $"seed {first}", options, trace, result.Violation?.Message);
        await WriteDiagramsAsync(trace, spec.Replicas, display.Trace);
    }

    private async Task ReplayTwinsAsync(TwinsScenario scenario)
    {
        Tracer? tracer = null;
        ReplayRecorder? recorder = null;
        var result = TwinsRun.Run(
            scenario, spec.Protocol, cluster => (tracer, recorder) = (new Tracer(cluster), new ReplayRecorder(cluster)));
        if (display.Trace)
            SimulationSummary.Write(scenario);
        var options = $"--replicas {spec.Replicas} --twins --seed {first}";
        await WritePageAsync(recorder!, $"twins, scenario {first}", options, tracer!.Events, result.Violation);
        await WriteDiagramsAsync(tracer.Events, scenario.Nodes, display.Trace);
    }

    /// <summary>Prints a failing seed's minimized plan.</summary>
    private void WriteShortest(long seed)
    {
        var shortest = Shrinking.Shrink(World.Run(Planner.Draw((ulong)seed, spec)));
        Terminal.Line("The shortest schedule of the first one:");
        SimulationSummary.Write(shortest.Plan);
        Terminal.Line($"  {shortest.Violation}");
        Terminal.Line($"Replay it: {Command}{LeadersOption} --replicas {spec.Replicas}{FaultsOption} --seed {seed} --trace");
    }

    private string Command => $"hotstuff simulate --protocol {spec.Protocol}";

    private string LeadersOption => spec.Leaders is null ? "" : $" --leaders {spec.Leaders}";

    private string FaultsOption =>
        (spec.Faults.Count == FaultKinds.Names.Count ? "" : $" --faults {string.Join(',', spec.Faults.DefaultIfEmpty("none"))}")
        + (spec.Lanes ? " --lanes" : "");

    private async Task WritePageAsync(
        ReplayRecorder recorder, string title, string options, IEnumerable<TraceEvent> events, string? violation)
    {
        if (display.PageFile is not { } file)
            return;
        var trace = recorder.Finish($"HotStuff, {spec.Protocol}: {title}", $"{Command} {options} --page FILE", events, violation);
        await File.WriteAllTextAsync(file, ReplayPage.Create(JsonSerializer.Serialize(trace, PageJson)), cancellationToken);
        Terminal.Line(
            $"{file}: {trace.Duration:0} ms of virtual time with {trace.Cluster.Replicas.Count} replicas "
            + $"and {trace.Messages.Count} messages; open it in a browser");
    }

    private async Task WriteDiagramsAsync(IReadOnlyList<TraceEvent> trace, int replicas, bool asText)
    {
        foreach (var line in asText ? SequenceText.Lines(trace, replicas) : [])
            Terminal.Line(line);
        if (display.MermaidFile is { } file)
            await File.WriteAllLinesAsync(file, MermaidDiagram.Lines(trace, replicas), cancellationToken);
    }

    /// <summary>Writes the output of <c>--json</c>.</summary>
    private Task ReportAsync(long seeds, long steps, long commits, IEnumerable<Violation> violations, TimeSpan time)
    {
        var report = new { spec.Protocol, seeds, steps, commits, violations, Seconds = Math.Round(time.TotalSeconds, 3) };
        return JsonReport.WriteAsync(reportFile, report, cancellationToken);
    }

    private sealed record Violation(long Seed, string Invariant, long Step);
}

/// <summary>The optional outputs of a simulated run: a printed sequence diagram, a Mermaid file and a replay page.</summary>
internal sealed record RunDisplay(bool Trace, string? MermaidFile, string? PageFile)
{
    public bool IsAsked => Trace || MermaidFile is not null || PageFile is not null;
}

/// <summary>Prints simulation results.</summary>
internal static class SimulationSummary
{
    private const int ViolationsShown = 20;

    /// <summary>Includes mean event counts, so that uneventful runs do not pass as evidence of safety.</summary>
    public static void Write(WorldSpec spec, SeedRangeResult result)
    {
        var (counters, seconds, core) = (result.Counters, result.Duration.TotalSeconds, result.ProcessorTime.TotalSeconds);
        var figures = FigureTable.Create();
        figures.AddRow(
            "worlds",
            $"{result.Seeds:N0} {(result.Seeds == 1 ? "seed" : "seeds")}, {spec.Protocol}, {spec.Leaders ?? "any leaders"}, "
            + $"{spec.Replicas} replicas");
        figures.AddRow(
            "speed",
            $"{seconds:0.0} s: {result.Seeds / seconds:N0} seeds/s, {counters.Steps / seconds:N0} steps/s, "
            + $"{counters.Commits / seconds:N0} commits/s");
        figures.AddRow(
            "of one core", $"{result.Seeds / core:N0} seeds/s, {counters.Steps / core:N0} steps/s, {counters.Commits / core:N0} commits/s");
        figures.AddRow(
            "mean of a seed",
            string.Join(", ", counters.Figures().Select(figure => $"{(double)figure.Value / result.Seeds:0.##} {figure.Name}")));
        figures.AddRow(
            "after GST",
            $"views synchronized within {counters.LongestSync.TotalMilliseconds:0} ms, "
            + $"all replicas executed commands within {counters.MostViewsToExecute} views");
        figures.AddRow("proven model", $"{counters.ModelSteps:N0} steps replayed, {counters.BeyondModel:N0} runs went beyond the model");
        figures.AddRow("violations", result.Violations.Count == 0 ? "[green]none[/]" : $"[red]{result.Violations.Count:N0}[/]");
        Terminal.Output.Write(figures);
        foreach (var (seed, violation) in result.Violations.OrderBy(found => found.Key).Take(ViolationsShown))
            Terminal.Line($"seed {seed}: {violation}");
    }

    public static void Write(string protocol, int replicas, TwinsRangeResult result)
    {
        var seconds = result.Duration.TotalSeconds;
        var figures = FigureTable.Create();
        figures.AddRow(
            "twins",
            $"{result.Scenarios:N0} scenarios, {protocol}, {replicas} replicas, {Committee.Of(protocol, replicas).MaxFaulty} with a twin");
        figures.AddRow("speed", $"{seconds:0.0} s: {result.Scenarios / seconds:N0} scenarios/s, {result.Steps / seconds:N0} steps/s");
        figures.AddRow("all rounds passed in", $"{result.ReachedEnd:N0}; in the others, a round lasted until the network healed");
        figures.AddRow("violations", result.Violations.Count == 0 ? "[green]none[/]" : $"[red]{result.Violations.Count:N0}[/]");
        Terminal.Output.Write(figures);
        foreach (var (number, violation) in result.Violations.OrderBy(found => found.Key).Take(ViolationsShown))
            Terminal.Line($"scenario {number}: {violation}");
        if (result.Violations.Count > 0)
            Terminal.Line(
                $"Replay one: hotstuff simulate --protocol {protocol} --replicas {replicas} "
                + $"--twins --seed {result.Violations.Keys.Min()} --trace");
    }

    public static void Write(TwinsScenario scenario)
    {
        Terminal.Line(scenario.ToString());
        for (var i = 0; i < scenario.Twins.Length; i++)
            Terminal.Line($"  r{scenario.Size + i} is the twin of {scenario.Twins[i]}");
    }

    public static void Write(WorldPlan plan)
    {
        Terminal.Line(plan.ToString());
        foreach (var fault in plan.Faults)
            Terminal.Line($"  {fault}");
    }
}
