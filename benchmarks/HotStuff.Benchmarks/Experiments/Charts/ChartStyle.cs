using ScottPlot;
using ScottPlot.TickGenerators;

namespace HotStuff.Benchmarks;

/// <summary>The style shared by all charts.</summary>
internal static class ChartStyle
{
    public const int Width = 1200;
    public const int Height = 750;
    public const float ThinLine = 1.5f;

    // Distinguishable with most colour blindness and in greyscale (Okabe and Ito, then Tol).
    private static readonly string[] Colors =
    [
        "#0072B2", "#D55E00", "#009E73", "#CC79A7", "#E69F00", "#56B4E9", "#332288", "#882255", "#44AA99", "#999933", "#666666", "#AA4499"
    ];

    // Sans serif fonts of the usual systems; ScottPlot's own choice on Linux may have serifs.
    private static readonly string[] FontNames = ["DejaVu Sans", "Liberation Sans", "Noto Sans", "Segoe UI", "Helvetica Neue", "Arial"];

    static ChartStyle() => Fonts.Default =
        FontNames.FirstOrDefault(name => Fonts.GetTypeface(name, bold: false, italic: false)?.FamilyName == name) ?? Fonts.Default;

    public static Color ColorOf(int series) => Color.FromHex(Colors[series % Colors.Length]);

    public static Plot NewPlot(string title, ChartAxis x, ChartAxis y, bool withLegend)
    {
        var plot = new Plot();
        plot.DataBackground.Color = Color.FromHex("#FAFBFC");
        plot.Grid.MajorLineColor = Color.FromHex("#DDE1E6");
        plot.Grid.MinorLineColor = Color.FromHex("#EEF0F3");
        plot.Grid.MinorLineWidth = 1;
        plot.Title(title, size: 19);
        plot.Axes.Title.Label.Bold = false;
        foreach (var (axis, scale) in ((IAxis, ChartAxis)[])[(plot.Axes.Bottom, x), (plot.Axes.Left, y)])
        {
            axis.Label.Text = scale.Label;
            axis.Label.FontSize = 16;
            axis.Label.Bold = false;
            axis.TickLabelStyle.FontSize = 14;
            axis.TickGenerator = scale.Ticks();
        }

        plot.Axes.SetLimits(x.From, x.To, y.From, y.To);
        plot.Axes.Right.FrameLineStyle.IsVisible = false;
        plot.Axes.Top.FrameLineStyle.IsVisible = false;
        plot.Legend.FontSize = 14;
        plot.Legend.OutlineColor = Color.FromHex("#DDE1E6");
        plot.Legend.ShadowColor = ScottPlot.Colors.Transparent;
        if (withLegend)
            plot.ShowLegend(Edge.Right);
        else
            plot.HideLegend();
        return plot;
    }
}

/// <summary>A linear or logarithmic axis. Its limits are plot coordinates.</summary>
internal sealed record ChartAxis(string Label, double From, double To, bool IsLogarithmic = false)
{
    // Above this ratio of maximum to minimum, small values would crowd together.
    private const double LogarithmicFrom = 30;
    private const double Margin = 0.06;

    private static readonly EvenlySpacedMinorTickGenerator NoMinorTicks = new(1);

    /// <summary>Labelled ticks; null for ticks at round numbers.</summary>
    public IEnumerable<(double Value, string Text)>? Marks { get; init; }

    /// <summary>Logarithmic for a wide range or on request, otherwise linear from 0.</summary>
    public static ChartAxis For(string label, IEnumerable<double> values, bool logarithmic = false)
    {
        var known = values.Where(value => value > 0).DefaultIfEmpty(1).ToArray();
        if (!logarithmic && known.Max() / known.Min() < LogarithmicFrom)
            return new ChartAxis(label, 0, known.Max() * (1 + Margin));
        var (from, to) = (Math.Log10(known.Min()), Math.Log10(known.Max()));
        var room = Math.Max((to - from) * Margin, 0.05);
        return new ChartAxis(label, from - room, to + room, IsLogarithmic: true);
    }

    /// <summary>NaN if the value cannot be plotted, which leaves a gap in a line.</summary>
    public double PlaceOf(double value) => !IsLogarithmic ? value : value > 0 ? Math.Log10(value) : double.NaN;

    public ITickGenerator Ticks()
    {
        if (Marks is not null)
            return new NumericManual([.. Marks.Select(mark => PlaceOf(mark.Value))], [.. Marks.Select(mark => mark.Text)]);
        if (!IsLogarithmic)
            return new NumericAutomatic { LabelFormatter = Short, TargetTickCount = 8, MinorTickGenerator = NoMinorTicks };
        var ticks = new NumericManual();
        // Short axes also get labels between powers of ten.
        int[] labelled = To - From < 2.5 ? [1, 2, 5] : [1];
        for (var power = Math.Floor(From); power <= To; power++)
        {
            for (var digit = 1; digit <= 9; digit++)
            {
                var value = digit * Math.Pow(10, power);
                if (labelled.Contains(digit))
                    ticks.AddMajor(Math.Log10(value), Short(value));
                else
                    ticks.AddMinor(Math.Log10(value));
            }
        }

        return ticks;
    }

    public static string Short(double value) => Math.Abs(value) switch
    {
        >= 1e6 => $"{value / 1e6:0.###}M",
        >= 1e3 => $"{value / 1e3:0.###}k",
        _ => $"{value:0.###}",
    };
}
