using System.Diagnostics;
using HotStuff.NodeSimulation;
using Spectre.Console;

namespace HotStuff.Laboratory;

/// <summary>One run of <c>hotstuff simulate --nodes</c>, over the seeds from first to last, both included.</summary>
internal sealed class NodeSimulationRun(NodeSpec spec, long first, long last, string? reportFile, CancellationToken cancellationToken)
{
    private bool HasAllFaults => NodeFaults.Names.All(spec.Faults.Contains);

    /// <exception cref="ProblemException">A check failed, or many seeds missed a rare path.</exception>
    public async Task RunAsync(bool isTraced)
    {
        foreach (var line in isTraced ? NodeWorld.Run(first, spec, isTraced).Trace : [])
            Terminal.Line(line);
        // A long run takes hours, and a failing seed can be examined meanwhile.
        var seeds = new NodeSeeds(spec, first, last) { OnViolation = run => Terminal.Line($"seed {run.Seed}: {run.Violation}") };
        var time = await ProgressDisplay.ShowAsync(seeds, Task.Run(() => Measure(seeds), cancellationToken));
        var report = new
        {
            Protocol = spec.Protocol ?? "any",
            Seeds = seeds.Count,
            seeds.Counts,
            Fingerprint = $"{seeds.Fingerprint:x16}",
            Violations = seeds.Failed.Select(run => new { run.Seed, Invariant = run.Violation!.Check, run.Violation.What }),
            VirtualSeconds = Math.Round(seeds.VirtualTime.TotalSeconds, 3),
            Seconds = Math.Round(time.TotalSeconds, 3),
        };
        await JsonReport.WriteAsync(reportFile, report, cancellationToken);
        WriteSummary(seeds, time);
        if (seeds.Failed.FirstOrDefault() is { } failed)
        {
            if (!isTraced)
                Terminal.Line($"Replay the first one: {CommandOf(failed.Seed)}");
            else if (failed.Violation!.Cause is { } cause)
                Terminal.Line($"{cause}");
            throw new ProblemException($"{seeds.Violated} of {seeds.Count} seeds fail a check");
        }

        if (HasAllFaults && spec.Replicas is not < 4 && seeds.Count >= NodeSeeds.SeedsForAllPaths && seeds.PathsNotReached.Any())
            throw new ProblemException($"no seed reached these rare paths: {string.Join(", ", seeds.PathsNotReached)}");
    }

    private TimeSpan Measure(NodeSeeds seeds)
    {
        var start = Stopwatch.GetTimestamp();
        seeds.Run(cancellationToken);
        return Stopwatch.GetElapsedTime(start);
    }

    private string CommandOf(long seed) => "hotstuff simulate --nodes"
        + (spec.Protocol is null ? "" : $" --protocol {spec.Protocol}")
        + (spec.Replicas is null ? "" : $" --replicas {spec.Replicas}")
        + (HasAllFaults ? "" : $" --faults {string.Join(',', spec.Faults.DefaultIfEmpty("none"))}")
        + $" --seed {seed} --trace";

    private void WriteSummary(NodeSeeds seeds, TimeSpan time)
    {
        var totals = seeds.Counts.Where(count => !NodeSeeds.RarePaths.Contains(count.Key, StringComparer.Ordinal));
        var figures = FigureTable.Create();
        figures.AddRow(
            "worlds",
            $"{seeds.Count:N0} {(seeds.Count == 1 ? "seed" : "seeds")}, {spec.Protocol ?? "any protocol"}, "
            + (spec.Replicas is null ? "4 or 7 nodes" : $"{spec.Replicas} nodes"));
        figures.AddRow(
            "speed",
            $"{time.TotalSeconds:0.0} s: {seeds.Count / time.TotalSeconds:0.0} seeds/s, "
            + $"{seeds.VirtualTime / time:0} virtual seconds per second");
        figures.AddRow(
            "mean of a seed", string.Join(", ", totals.Select(count => $"{(double)count.Value / seeds.Count:0.##} {count.Key}")));
        figures.AddRow(
            "rare paths", string.Join(", ", NodeSeeds.RarePaths.Select(path => $"{seeds.Counts.GetValueOrDefault(path):N0} {path}")));
        figures.AddRow("fingerprint", $"{seeds.Fingerprint:x16}");
        figures.AddRow("violations", seeds.Violated == 0 ? "[green]none[/]" : $"[red]{seeds.Violated:N0}[/]");
        Terminal.Output.Write(figures);
    }
}
