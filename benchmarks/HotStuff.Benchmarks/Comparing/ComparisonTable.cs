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
        Console.Error.WriteLine($"{row}: {Format([ours])}{(theirs is null ? "" : $", {rival} {Format([theirs])}")}");
    }

    public string ToMarkdown() => $"| | HotStuff.Akka | {rival} | ratio | rounds |\n|---|---|---|---|---|\n" + string.Concat(
        _rounds.GroupBy(round => round.Row, StringComparer.Ordinal).OrderByDescending(row => row.Count()).Select(row =>
            $"| {row.Key} | {Format(row.Select(round => (double?)round.Ours))} | {Format(row.Select(round => round.Theirs))} "
            + $"| {Format(row.Select(round => round.Ours / round.Theirs))} | {row.Count()} |\n"));

    /// <summary>Replaces the text between the markers, or appends it with markers.</summary>
    public void WriteTo(string file, string caption)
    {
        var text = File.Exists(file) ? File.ReadAllText(file) : "";
        var (before, after) = text.Split([Begin, End], StringSplitOptions.None) is [var head, _, var tail] ? (head, tail) : (text, "\n");
        File.WriteAllText(file, $"{before}{Begin}\n{ToMarkdown()}\n{caption}\n{End}{after}");
    }

    private static string Format(IEnumerable<double?> values) => values.OfType<double>().ToList() is { Count: > 0 } known
        ? Loads.Median(known) switch
        {
            >= 1000 and var median => (Math.Round(median / 10) * 10).ToString("N0", CultureInfo.InvariantCulture),
            var median => median.ToString(median >= 100 ? "0" : median >= 10 ? "0.0" : "0.00", CultureInfo.InvariantCulture),
        }
        : "";
}
