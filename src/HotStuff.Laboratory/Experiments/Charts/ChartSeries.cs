namespace HotStuff.Laboratory;

/// <summary>The runs of one series of a chart.</summary>
/// <param name="Label">Empty for a sole series.</param>
/// <param name="Number">Its index in the experiment, which selects its colour.</param>
/// <param name="Combinations">Its runs by combination, in the order of the axes.</param>
internal sealed record ChartSeries(string Label, int Number, IReadOnlyList<IReadOnlyList<RawRun>> Combinations)
{
    public IEnumerable<RawRun> Runs => Combinations.SelectMany(runs => runs);

    public static IReadOnlyList<ChartSeries> Of(ExperimentDefinition definition, ChartDefinition chart, IReadOnlyList<RawRun> runs)
    {
        var shown = runs.Where(run => chart.Where.All(value => run.Labels.GetValueOrDefault(value.Key) == value.Value)).ToArray();
        var combinations = definition.Combinations()
            .Select(combination => (IReadOnlyList<RawRun>)
                [.. runs.Where(run => combination.Labels.All(label => run.Labels.GetValueOrDefault(label.Key) == label.Value))])
            .Where(group => group.Count > 0)
            .ToArray();
        // Numbered before filtering, so that colours are consistent across charts.
        var labels = combinations.Select(group => group[0].Series(chart.Series)).Distinct(StringComparer.Ordinal).ToArray();
        return
        [
            .. labels.Select((label, number) => new ChartSeries(
                    label, number, [.. combinations.Where(group => shown.Contains(group[0]) && group[0].Series(chart.Series) == label)]))
                .Where(series => series.Combinations.Count > 0),
        ];
    }
}
