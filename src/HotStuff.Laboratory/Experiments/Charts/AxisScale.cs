using System.Globalization;
using ScottPlot;
using ScottPlot.TickGenerators;

namespace HotStuff.Laboratory;

/// <summary>A linear or logarithmic axis.</summary>
internal sealed class AxisScale
{
    // Above this ratio of maximum to minimum, small values would crowd together.
    private const double LogarithmicFrom = 30;
    private const double Margin = 0.06;

    private readonly double[] _marks;

    private AxisScale(bool isLogarithmic, double least, double most, double[] marks)
    {
        IsLogarithmic = isLogarithmic;
        _marks = marks;
        var (from, to) = isLogarithmic ? (Math.Log10(least), Math.Log10(most)) : (Math.Min(0, least), most);
        var room = Math.Max((to - from) * Margin, isLogarithmic ? 0.05 : Math.Max(1e-9, Math.Abs(most) * Margin));
        From = isLogarithmic || least < 0 ? from - room : from;
        To = to + room;
    }

    public bool IsLogarithmic { get; }

    /// <summary>The lower limit, in plot coordinates.</summary>
    public double From { get; }

    /// <summary>The upper limit, in plot coordinates.</summary>
    public double To { get; }

    /// <summary>Logarithmic for a wide range, otherwise linear from 0.</summary>
    public static AxisScale For(IEnumerable<double> values)
    {
        var known = values.Where(value => value > 0).DefaultIfEmpty(1).ToArray();
        return new AxisScale(known.Max() / known.Min() >= LogarithmicFrom, known.Min(), known.Max(), []);
    }

    /// <summary>Ticks are at the marks, or at round numbers if none are given.</summary>
    public static AxisScale Logarithmic(IEnumerable<double> values, params double[] marks)
    {
        var known = values.Where(value => value > 0).DefaultIfEmpty(1).ToArray();
        return new AxisScale(true, known.Min(), known.Max(), marks);
    }

    /// <summary>Whether the value can be plotted.</summary>
    public bool Has(double value) => double.IsFinite(value) && (!IsLogarithmic || value > 0);

    public double PlaceOf(double value) => IsLogarithmic ? Math.Log10(value) : value;

    public ITickGenerator Ticks()
    {
        if (!IsLogarithmic)
            return new NumericAutomatic
            {
                LabelFormatter = Short,
                TargetTickCount = 8,
                MinorTickGenerator = new EvenlySpacedMinorTickGenerator(1)
            };
        var ticks = new NumericManual();
        foreach (var mark in _marks)
            ticks.AddMajor(Math.Log10(mark), Short(mark));
        if (_marks.Length > 0)
            return ticks;
        // Short axes also get labels between powers of ten.
        int[] labelled = To - From < 2.5 ? [1, 2, 5] : [1];
        for (var power = Math.Floor(From); power <= To; power++)
        {
            for (var digit = 1; digit <= 9; digit++)
            {
                var value = digit * Math.Pow(10, power);
                if (Math.Log10(value) < From || Math.Log10(value) > To)
                    continue;
                if (labelled.Contains(digit))
                    ticks.AddMajor(Math.Log10(value), Short(value));
                else
                    ticks.AddMinor(Math.Log10(value));
            }
        }

        return ticks;
    }

    private static string Short(double value) => Math.Abs(value) switch
    {
        >= 1e6 => string.Create(CultureInfo.InvariantCulture, $"{value / 1e6:0.###}M"),
        >= 1e3 => string.Create(CultureInfo.InvariantCulture, $"{value / 1e3:0.###}k"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{value:0.###}"),
    };
}
