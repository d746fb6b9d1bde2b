using System.Globalization;
using System.Runtime.InteropServices;
using HotStuff.Cluster;

namespace HotStuff.Benchmarks;

/// <summary>
/// Runs a resumable experiment. Each run writes a file in <c>raw/</c>, and is skipped if that exists. <c>results.csv</c>,
/// <c>summary.csv</c> and the charts derive from these files.
/// </summary>
internal sealed class ExperimentRun(ExperimentDefinition definition, string directory, Func<Combination, Task<BenchOutcome>> bench)
{
    private string RawDirectory => Path.Combine(directory, "raw");

    /// <summary>Completes the plan and writes the results. Returns the number of failed runs, including earlier ones.</summary>
    public async Task<int> RunAsync(IReadOnlyList<PlannedRun> plan, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(RawDirectory);
        var failed = 0;
        for (var i = 0; i < plan.Count; i++)
        {
            var path = Path.Combine(RawDirectory, plan[i].FileName);
            var isDone = File.Exists(path);
            var run = isDone ? RawRun.Load(path) : await RunAsync(plan[i], cancellationToken);
            if (!isDone)
                run.Save(path);
            failed += run.Failure is null ? 0 : 1;
            Terminal.Line(
                $"[{i + 1}/{plan.Count}] {plan[i].Combination.Name} ({plan[i].Repeat}){(isDone ? ", done earlier" : "")}: {Describe(run)}");
        }

        WriteResults();
        return failed;
    }

    /// <summary>
    /// Writes a completed plan's medians between the experiment's markers in a Markdown file, or appends them with markers.
    /// </summary>
    public void WriteSection(IReadOnlyList<PlannedRun> plan, string file, string command)
    {
        var runs = definition.Pair([.. plan.Select(run => RawRun.Load(Path.Combine(RawDirectory, run.FileName)))]);
        // A resumed experiment may have run with several versions, or on several machines.
        var setups = runs.Select(run => $"version {run.Version ?? "unknown"} on {run.Machine}").Distinct(StringComparer.Ordinal);
        var repeats = plan.Max(run => run.Repeat);
        var caption = $"{definition.Description}. Each row is {(repeats == 1 ? "one run" : $"the median of {repeats} runs")}, "
            + $"measured on {runs.Max(run => run.MeasuredAt):yyyy-MM-dd} with {string.Join("; ", setups)}.";
        if (ChangedSettingsOf(runs) is [_, ..] changed)
            caption += $" Changed settings: {string.Join("; ", changed)}.";
        var (begin, end) = ($"<!-- experiment {definition.Name} -->", $"<!-- end of {definition.Name} -->");
        var section = $"{begin}\n`{command}`\n\n{caption}\n\n{Tables.Markdown(definition, runs)}\n{end}";
        var text = File.Exists(file) ? File.ReadAllText(file) : "";
        File.WriteAllText(file, text.Split(begin, 2) is not [var before, var rest] ? $"{text}\n{section}\n".TrimStart()
            : rest.Split(end, 2) is [_, var after] ? before + section + after
            : throw new ProblemException($"{file} has {begin} without {end}; add it, and run the command again"));
    }

    public void WriteResults()
    {
        var stored = Directory.GetFiles(RawDirectory, "*.json").Order(StringComparer.Ordinal).Select(RawRun.Load);
        var runs = definition.Pair([.. stored.Where(run => run.Experiment == definition.Name)]);
        File.WriteAllText(Path.Combine(directory, "results.csv"), Tables.Results(definition, runs));
        File.WriteAllText(Path.Combine(directory, "summary.csv"), Tables.Summary(definition, runs));
        foreach (var line in ChangedSettingsOf(runs))
            Terminal.Line($"changed: {line}");
        var good = runs.Where(run => run.Failure is null).ToArray();
        foreach (var combination in definition.Combinations())
        {
            if (Spread.Of(combination.RunsIn(good).Select(run => run.Retained)) is { } retained)
                Terminal.Line($"{retained.Median:0.00} retained ({retained.Min:0.00} to {retained.Max:0.00}): {combination.Name}");
        }

        foreach (var chart in definition.Charts)
        {
            var file = Path.Combine(directory, $"{chart.File}.png");
            Terminal.Line($"{file} {(Chart.Write(definition, chart, good, file) ? "drawn" : "not drawn: no run has what it shows")}");
        }
    }

    private async Task<RawRun> RunAsync(PlannedRun planned, CancellationToken cancellationToken)
    {
        var run = new RawRun
        {
            Experiment = definition.Name,
            Labels = planned.Combination.Labels.ToDictionary(StringComparer.Ordinal),
            Repeat = planned.Repeat,
            Arguments = planned.Combination.Arguments,
            MeasuredAt = TimeProvider.System.GetUtcNow(),
            Version = ProgramVersion.Text,
            Machine = $"{Environment.ProcessorCount} CPU cores ({ProcessorModel()}), {RuntimeInformation.OSDescription}, "
                + $"{RuntimeInformation.FrameworkDescription}",
        };
        try
        {
            var (report, load) = await bench(planned.Combination);
            return run with
            {
                Failure = report.Failure(),
                Report = report,
                Latencies = load.Latencies,
                Slots = [.. load.Slots.Select((slot, i) => TimelineRow.Of(Math.Round(i * load.SlotSeconds, 3), slot))],
                SlotSeconds = load.SlotSeconds,
            };
        }
        // A usage error, such as a busy port, would fail all other runs too.
        catch (Exception problem)
            when (problem is not ProblemException { ExitCode: ExitCode.BadUsage } && !cancellationToken.IsCancellationRequested)
        {
            return run with { Failure = problem.Message.ReplaceLineEndings(" ") };
        }
    }

    private static string[] ChangedSettingsOf(IEnumerable<RawRun> runs) =>
        [.. ChangedSetting.Describe([.. runs.Select(run => run.Report?.ChangedSettings).OfType<IReadOnlyList<ChangedSetting>>()])];

    private static string ProcessorModel() => (OperatingSystem.IsLinux() ? File.ReadLines("/proc/cpuinfo") : [])
        .FirstOrDefault(line => line.StartsWith("model name", StringComparison.Ordinal))?.Split(':', 2)[^1].Trim()
        ?? RuntimeInformation.ProcessArchitecture.ToString();

    private static string Describe(RawRun run) => run.Failure is { } failure
        ? $"failed: {failure}"
        : string.Create(
            CultureInfo.InvariantCulture,
            $"{run.Report!.ThroughputRps:N0} commands/s, p50 {run.Report.LatencyMs.P50:0.0} ms, p99 {run.Report.LatencyMs.P99:0.0} ms");
}

/// <summary>Experiment results as CSV and Markdown.</summary>
internal static class Tables
{
    /// <summary>One row per run, including failed runs.</summary>
    public static string Results(ExperimentDefinition definition, IEnumerable<RawRun> runs) => Csv(
        [.. definition.Axes.Select(axis => axis.Name), "repeat", "measured_at", "failure", .. Metric.All.Select(metric => metric.Name)],
        runs.Select(run => (IEnumerable<string>)
        [
            .. definition.Axes.Select(axis => run.Labels.GetValueOrDefault(axis.Name, "")),
            Text(run.Repeat),
            run.MeasuredAt.ToString("s", CultureInfo.InvariantCulture),
            run.Failure ?? "",
            .. Metric.All.Select(metric => Text(metric.Of(run))),
        ]));

    /// <summary>One row per combination: run counts, and each metric's median, minimum and maximum.</summary>
    public static string Summary(ExperimentDefinition definition, IReadOnlyList<RawRun> runs) => Csv(
        [
            .. definition.Axes.Select(axis => axis.Name), "runs", "failed",
            .. Metric.All.SelectMany(metric => (string[])[$"{metric.Name}_median", $"{metric.Name}_min", $"{metric.Name}_max"]),
        ],
        definition.Combinations().Select(combination => Row(combination, combination.RunsIn(runs))));

    /// <summary>One row per combination that ran, with the medians of the definition's metrics.</summary>
    public static string Markdown(ExperimentDefinition definition, IReadOnlyList<RawRun> runs)
    {
        string[] header = [.. definition.Axes.Select(axis => axis.Name), .. definition.Figures.Select(metric => metric.Label)];
        var rows = from combination in definition.Combinations()
                   let repeats = combination.RunsIn(runs)
                   where repeats.Length > 0
                   select combination.Labels.Select(label => label.Value)
                       .Concat(definition.Figures.Select(metric => Rounded(Spread.Of(repeats.Select(metric.Of))?.Median)));
        return string.Concat(rows.Prepend(header.Select(_ => "---")).Prepend(header).Select(row => $"| {string.Join(" | ", row)} |\n"));
    }

    /// <summary>Three significant digits, because runs vary too much for more to mean anything.</summary>
    private static string Rounded(double? number) => number is { } known ? $"{double.Parse($"{known:G3}"):#,0.###}" : "";

    private static IEnumerable<string> Row(Combination combination, RawRun[] runs)
    {
        var good = runs.Where(run => run.Failure is null).ToArray();
        return
        [
            .. combination.Labels.Select(label => label.Value),
            Text(good.Length),
            Text(runs.Length - good.Length),
            .. Metric.All.SelectMany(metric => Spread.Of(good.Select(metric.Of)) is { } spread
                ? (string[])[Text(spread.Median), Text(spread.Min), Text(spread.Max)]
                : ["", "", ""]),
        ];
    }

    private static string Csv(IEnumerable<string> header, IEnumerable<IEnumerable<string>> rows) =>
        string.Concat(rows.Prepend(header).Select(row => $"{string.Join(',', row.Select(Escape))}\n"));

    private static string Escape(string field) =>
        field.IndexOfAny([',', '"', '\n']) < 0 ? field : $"\"{field.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private static string Text(double? number) => number is { } known ? Math.Round(known, 3).ToString(CultureInfo.InvariantCulture) : "";
}
