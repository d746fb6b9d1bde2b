using System.Globalization;

namespace HotStuff.Benchmarks;

/// <summary>Collects the rounds of a comparison, and writes their medians as Markdown.</summary>
internal sealed class ComparisonTable(string rival = "etcd")
{
    private const string Begin = "<!-- comparison -->";
    private const string End = "<!-- end of comparison -->";

    private readonly List<(string Row, double Ours, double? Theirs)> _rounds = [];

    public void Add(string row, double ours, double? theirs = null)
    {
        _rounds.Add((row, ours, theirs));
        Console.Error.WriteLine($"{row}: {Format(ours)}{(theirs is null ? "" : $", {rival} {Format(theirs)}")}");
    }

    public string ToMarkdown() => $"| | HotStuff.Akka | {rival} | ratio | rounds |\n|---|---|---|---|---|\n" + string.Concat(
        from row in _rounds.GroupBy(round => round.Row, StringComparer.Ordinal)
        orderby row.Count() descending
        let ours = Median(row.Select(round => (double?)round.Ours))
        let theirs = Median(row.Select(round => round.Theirs))
        select $"| {row.Key} | {Format(ours)} | {Format(theirs)} | {Format(ours / theirs)} | {row.Count()} |\n");

    /// <summary>Replaces the text between the markers, or appends it with markers.</summary>
    public void WriteTo(string file, string caption)
    {
        var text = File.Exists(file) ? File.ReadAllText(file) : "";
        var (before, after) = text.Split([Begin, End], StringSplitOptions.None) is [var head, _, var tail] ? (head, tail) : (text, "\n");
        File.WriteAllText(file, $"{before}{Begin}\n{ToMarkdown()}\n{caption}\n{End}{after}");
    }

    /// <summary>The median, rounded as it is printed, so that a reader gets the same ratio from the columns.</summary>
    private static double? Median(IEnumerable<double?> values) => values.OfType<double>().ToList() is { Count: > 0 } known
        ? double.Parse(Format(Loads.Median(known)), CultureInfo.InvariantCulture)
        : null;

    private static string Format(double? value) => value switch
    {
        null => "",
        >= 1000 => (Math.Round(value.Value / 10) * 10).ToString("N0", CultureInfo.InvariantCulture),
        _ => value.Value.ToString(value >= 100 ? "0" : value >= 10 ? "0.0" : "0.00", CultureInfo.InvariantCulture),
    };
}
