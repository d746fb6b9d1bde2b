using ScottPlot;
using ScottPlot.Plottables;

namespace HotStuff.Benchmarks;

/// <summary>Draws one chart of an experiment from its successful runs.</summary>
internal sealed class Chart(ChartDefinition chart, IReadOnlyList<Chart.Series> series)
{
    private const double GroupWidth = 0.8;

    private static readonly double[] Percentiles = [0, 0.5, 0.9, 0.99, 0.999, 0.9999, 0.99999, 0.999999];

    private static readonly (string Metric, string Label, int Color)[] ProcessorParts =
    [
        ("replica_user_us", "replicas", 0), ("replica_system_us", "replicas, kernel", 5),
        ("client_user_us", "clients", 1), ("client_system_us", "clients, kernel", 4),
    ];

    /// <summary>Each kind returns its plots from top to bottom; none if the runs lack its data.</summary>
    public static OrderedDictionary<string, Func<Chart, ChartDefinition, Plot[]>> Kinds { get; } = new(StringComparer.Ordinal)
    {
        ["throughput-latency"] = (chart, asked) => chart.Lines("throughput_rps", asked.Y ?? "p50_ms"),
        ["goodput"] = (chart, asked) => chart.Lines("offered_rps", asked.Y ?? "goodput_rps", withDiagonal: true),
        ["latency-cdf"] = (chart, _) => chart.Distribution(),
        ["timeline"] = (chart, _) => chart.Timeline(),
        ["scaling"] = (chart, asked) => chart.Lines(asked.X!, asked.Y ?? "throughput_rps", logarithmic: true),
        ["lines"] = (chart, asked) => chart.Lines(asked.X!, asked.Y!),
        ["bars"] = (chart, asked) => chart.Bars(asked.X!, Metric.Find(asked.Y!)!),
        ["cpu"] = (chart, asked) => chart.ProcessorTime(asked.X),
    };

    /// <summary>Writes a PNG. Returns false and writes nothing if the runs have no data for the chart.</summary>
    public static bool Write(ExperimentDefinition definition, ChartDefinition chart, IReadOnlyList<RawRun> runs, string file)
    {
        // Series are numbered before filtering, so that colours are consistent across charts.
        var series = definition.Combinations().Select(combination => combination.RunsIn(runs)).Where(repeats => repeats.Length > 0)
            .GroupBy(repeats => repeats[0].Series(chart.Series), StringComparer.Ordinal)
            .Select((all, i) => new Series(all.Key, ChartStyle.ColorOf(i), [.. all.Where(repeats => repeats[0].Has(chart.Where))]))
            .Where(one => one.Combinations.Count > 0)
            .ToArray();
        if (Kinds[chart.Kind](new Chart(chart, series), chart) is not [var first, .. var others])
            return false;

        var picture = new Multiplot(first) { Layout = new ScottPlot.MultiplotLayouts.Rows() };
        foreach (var plot in others)
            picture.AddPlot(plot);
        picture.SavePng(file, ChartStyle.Width, ChartStyle.Height);
        return true;
    }

    /// <summary>One line per series, with a point and error bars for each combination.</summary>
    private Plot[] Lines(string xName, string yName, bool logarithmic = false, bool withDiagonal = false)
    {
        var lines = series.Select(one => (Series: one, Points: PointsOf(one, xName, yName))).Where(line => line.Points.Count > 0).ToArray();
        if (lines.Length == 0)
            return [];

        var all = lines.SelectMany(line => line.Points).ToArray();
        var medians = all.Select(point => point.X.Median).Distinct().Order().ToArray();
        var x = ChartAxis.For(Metric.Find(xName)?.Label ?? xName, all.SelectMany(point => point.X.Ends), logarithmic);
        var y = ChartAxis.For(Metric.Find(yName)!.Label, all.SelectMany(point => point.Y.Ends), logarithmic);
        if (logarithmic)
            x = x with { Marks = medians.Where(value => value > 0).Select(value => (value, ChartAxis.Short(value))) };
        var plot = ChartStyle.NewPlot(Title(series), x, y, withLegend: lines.Length > 1 || withDiagonal);
        if (withDiagonal)
        {
            var diagonal = AddLine(plot, "all that is offered", Colors.Gray, medians.Select(value => (x.PlaceOf(value), y.PlaceOf(value))));
            diagonal.LinePattern = LinePattern.Dashed;
        }

        foreach (var (one, points) in lines)
        {
            var places = points.Select(point => (X: point.X.Map(x.PlaceOf), Y: point.Y.Map(y.PlaceOf)))
                .Where(place => double.IsFinite(place.X.Min + place.Y.Min)).ToArray();
            AddErrorBars(plot, one.Color.WithAlpha(0.6), places);
            AddLine(plot, one.Label, one.Color, places.Select(place => (place.X.Median, place.Y.Median))).MarkerSize = 8;
        }

        return [plot];
    }

    private static List<(Spread X, Spread Y)> PointsOf(Series series, string x, string y)
    {
        var points = from runs in series.Combinations
                     let across = Spread.Of(runs.Select(run => Metric.Find(x) is { } metric ? metric.Of(run) : run.Number(x)))
                     let up = Spread.Of(runs.Select(Metric.Find(y)!.Of))
                     where across is not null && up is not null
                     select (X: across.Value, Y: up.Value);
        // If x is a parameter of the runs, sort the points by it. If x is measured, keep the experiment's order, so that a curve can bend
        // back.
        return Metric.Find(x) is null || x == "offered_rps" ? [.. points.OrderBy(point => point.X.Median)] : [.. points];
    }

    /// <summary>The latency CDF with a stretched tail: 90, 99 and 99.9 % are evenly spaced, and 100 % lies at infinity.</summary>
    private Plot[] Distribution()
    {
        var lines = (from one in series
                     let latencies = LatencyRecorder.Sum(one.Runs.Select(run => run.Latencies))
                     let points = latencies.Distribution().Where(point => point.Fraction < 1).ToArray()
                     where points.Length > 1
                     select (Series: one, Points: points)).ToArray();
        if (lines.Length == 0)
            return [];

        var x = ChartAxis.For("latency (ms)", lines.SelectMany(line => line.Points).Select(point => point.Ms));
        var y = new ChartAxis("of all commands, at most so long", 0, lines.Max(line => Nines(line.Points[^1].Fraction)) * 1.05)
        {
            Marks = Percentiles.Select(mark => (Nines(mark), $"{mark * 100:0.####} %")),
        };
        var plot = ChartStyle.NewPlot(Title(series), x, y, withLegend: lines.Length > 1);
        foreach (var (one, points) in lines)
        {
            var line = AddLine(plot, one.Label, one.Color, points.Select(point => (x.PlaceOf(point.Ms), Nines(point.Fraction))));
            line.ConnectStyle = ConnectStyle.StepHorizontal;
        }

        return [plot];

        static double Nines(double fraction) => -Math.Log10(1 - fraction);
    }

    /// <summary>Throughput and latency over time. Repeats would overlap, so only the one with the median outage is drawn.</summary>
    private Plot[] Timeline()
    {
        var shown = (from one in series
                     let repeats = one.Runs.Where(run => run.Slots.Count > 1).OrderBy(Metric.Find("outage_ms")!.Of).ToArray()
                     where repeats.Length > 0
                     select one with { Combinations = [[repeats[(repeats.Length - 1) / 2]]] }).ToArray();
        if (shown.Length == 0)
            return [];

        var runs = shown.SelectMany(one => one.Runs).ToArray();
        var killed = Spread.Of(runs.Select(run => run.Report?.KilledAtS));
        var time = new ChartAxis(
            killed is null ? "time (s)" : "time (s); dashed: the leader is killed", 0, runs.Max(run => run.Slots.Count * run.SlotSeconds));
        var throughput = ChartAxis.For("commands/s", [runs.Max(run => run.Slots.Max(slot => slot.Committed / run.SlotSeconds))]);
        var latency = ChartAxis.For(
            "latency (ms), dotted: 99 %", runs.SelectMany(run => run.Slots).SelectMany(slot => (double[])[slot.P50, slot.P99]));
        var upper = ChartStyle.NewPlot(Title(shown), time with { Label = "" }, throughput, withLegend: series.Count > 1);
        var lower = ChartStyle.NewPlot("", time, latency, withLegend: series.Count > 1);
        foreach (var (one, run) in shown.Zip(runs))
        {
            AddLine(upper, one.Label, one.Color, Points(slot => slot.Committed / run.SlotSeconds));
            AddLine(lower, one.Label, one.Color, Points(slot => latency.PlaceOf(slot.P50)));
            AddLine(lower, "", one.Color.WithAlpha(0.6), Points(slot => latency.PlaceOf(slot.P99))).LinePattern = LinePattern.Dotted;

            // Points are centred in their slots.
            IEnumerable<(double, double)> Points(Func<TimelineRow, double> y) =>
                run.Slots.Select(slot => (slot.Second + (run.SlotSeconds / 2), y(slot)));
        }

        foreach (var plot in (Plot[])[upper, lower])
        {
            // Labels of different lengths would misalign the plots.
            plot.Axes.Left.MinimumSize = 75;
            if (killed is { } moment)
                plot.Add.VerticalLine(moment.Median, ChartStyle.ThinLine, Colors.DimGray, LinePattern.Dashed);
        }

        return [upper, lower];
    }

    /// <summary>A metric as bars with error bars: one group per axis value, one bar per series.</summary>
    private Plot[] Bars(string axis, Metric metric)
    {
        var groups = series.SelectMany(one => one.Runs).Select(run => run.Series([axis])).Distinct(StringComparer.Ordinal).ToArray();
        var width = GroupWidth / series.Count;
        var bars = (from one in series.Index()
                    from runs in one.Item.Combinations
                    let spread = Spread.Of(runs.Select(metric.Of))
                    where spread is not null
                    let place = Array.IndexOf(groups, runs[0].Series([axis])) + ((one.Index - ((series.Count - 1) / 2.0)) * width)
                    select (Series: one.Item, X: place, Y: spread.Value)).ToArray();
        if (bars.Length == 0)
            return [];

        var plot = NewBarPlot(groups, metric.Label, bars.Max(bar => bar.Y.Max), withLegend: series.Count > 1);
        foreach (var own in bars.GroupBy(bar => bar.Series))
            AddBars(plot, own.Key.Label, own.Key.Color, width * 0.92, own.Select(bar => (bar.X, 0.0, bar.Y.Median)));
        AddErrorBars(plot, Color.FromHex("#30343A"), [.. bars.Select(bar => (new Spread(bar.X, bar.X, bar.X), bar.Y))]);
        return [plot];
    }

    /// <summary>Stacked bars of CPU time per command: user and kernel time of replicas and clients.</summary>
    private Plot[] ProcessorTime(string? axis)
    {
        var bars = (from one in series
                    from runs in one.Combinations
                    let parts = ProcessorParts.Select(part => Spread.Of(runs.Select(Metric.Find(part.Metric)!.Of))?.Median ?? 0).ToArray()
                    where parts.Sum() > 0
                    let names = (string[])[one.Label, axis is null ? "" : runs[0].Series([axis])]
                    select (Label: string.Join(", ", names.Where(name => name.Length > 0)), Parts: parts)).ToArray();
        if (bars.Length == 0)
            return [];

        var plot = NewBarPlot(
            [.. bars.Select(bar => bar.Label)], "CPU time (µs/command)", bars.Max(bar => bar.Parts.Sum()), withLegend: true);
        foreach (var (level, part) in ProcessorParts.Index())
        {
            var stacked = bars.Select((bar, i) => ((double)i, bar.Parts[..level].Sum(), bar.Parts[..(level + 1)].Sum()));
            AddBars(plot, part.Label, ChartStyle.ColorOf(part.Color), width: 0.6, stacked);
        }

        return [plot];
    }

    /// <summary>Labels the groups at 0, 1, ..., slanting long labels.</summary>
    private Plot NewBarPlot(string[] groups, string label, double highest, bool withLegend)
    {
        var x = new ChartAxis("", -0.6, groups.Length - 0.4) { Marks = groups.Select((name, i) => ((double)i, name)) };
        var plot = ChartStyle.NewPlot(Title(series), x, ChartAxis.For(label, [highest]), withLegend);
        plot.Axes.Bottom.MajorTickStyle.Length = 0;
        plot.Grid.XAxisStyle.IsVisible = false;
        if (groups.Sum(group => group.Length) > 90)
        {
            plot.Axes.Bottom.TickLabelStyle.Rotation = -30;
            plot.Axes.Bottom.TickLabelStyle.Alignment = Alignment.UpperRight;
            plot.Axes.Bottom.MinimumSize = 130;
        }

        return plot;
    }

    private static Scatter AddLine(Plot plot, string legend, Color color, IEnumerable<(double X, double Y)> points)
    {
        var line = plot.Add.ScatterLine(points.Select(point => new Coordinates(point.X, point.Y)).ToArray(), color);
        line.LineWidth = 2;
        line.LegendText = legend;
        return line;
    }

    private static void AddBars(Plot plot, string legend, Color color, double width, IEnumerable<(double X, double From, double To)> bars)
    {
        var drawn = bars.Select(
            bar => new Bar { Position = bar.X, ValueBase = bar.From, Value = bar.To, Size = width, FillColor = color, LineWidth = 0 });
        plot.Add.Bars(drawn.ToArray()).LegendText = legend;
    }

    private static void AddErrorBars(Plot plot, Color color, (Spread X, Spread Y)[] places) => plot.PlottableList.Add(new ErrorBar(
        [.. places.Select(place => place.X.Median)],
        [.. places.Select(place => place.Y.Median)],
        xErrorsNegative: [.. places.Select(place => place.X.Median - place.X.Min)],
        xErrorsPositive: [.. places.Select(place => place.X.Max - place.X.Median)],
        yErrorsNegative: [.. places.Select(place => place.Y.Median - place.Y.Min)],
        yErrorsPositive: [.. places.Select(place => place.Y.Max - place.Y.Median)])
    {
        Color = color,
        LineWidth = ChartStyle.ThinLine,
        CapSize = 5,
    });

    /// <summary>The title, and below it the parameters that all runs share.</summary>
    private string Title(IReadOnlyList<Series> shown)
    {
        var repeats = shown.Max(one => one.Combinations.Max(combination => combination.Length));
        string?[] shared =
        [
            Common(report => $"n = {report.Replicas}"),
            Common(report => report.Protocol),
            Common(report => report.Signatures),
            Common(report => report.Durability),
            Common(report => $"{report.Payload} B"),
            Common(report => report.Batch >= 1_000_000 ? "batch unlimited" : $"batch {report.Batch}"),
            Common(report => $"{report.DurationS:0.#} s"),
            repeats > 1 ? $"median, least and most of {repeats}" : null,
        ];
        return $"{chart.Title}\n{string.Join(", ", shared.OfType<string>())}".TrimEnd();

        string? Common(Func<BenchReport, string> of) =>
            shown.SelectMany(one => one.Runs).Select(run => of(run.Report!)).ToHashSet(StringComparer.Ordinal) is { Count: 1 } values
                ? values.Single()
                : null;
    }

    /// <summary>The runs of one colour, by combination in the order of the axes. A sole series has an empty label.</summary>
    internal sealed record Series(string Label, Color Color, IReadOnlyList<RawRun[]> Combinations)
    {
        public IEnumerable<RawRun> Runs => Combinations.SelectMany(runs => runs);
    }
}
