using HotStuff.Consensus;
using HotStuff.Simulation;
using Spectre.Console;

namespace HotStuff.Laboratory;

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
            $"views met within {counters.LongestSync.TotalMilliseconds:0} ms, "
            + $"commands ran everywhere within {counters.MostViewsToExecute} views");
        figures.AddRow("proven model", $"{counters.ModelSteps:N0} steps replayed, {counters.BeyondModel:N0} worlds left it");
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
        figures.AddRow("all rounds passed in", $"{result.ReachedEnd:N0}; in the others one lasted until the network healed");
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
