using System.Globalization;

namespace HotStuff.Laboratory;

/// <summary>Experiment results as CSV.</summary>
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
