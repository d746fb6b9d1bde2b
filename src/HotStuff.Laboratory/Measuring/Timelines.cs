using System.Globalization;

namespace HotStuff.Laboratory;

/// <summary>A run's timeline as CSV.</summary>
internal static class Timelines
{
    public static string ToCsv(IEnumerable<TimelineRow> rows) => string.Concat(
        rows.Select(row => string.Create(CultureInfo.InvariantCulture, $"{row.Second},{row.Committed},{row.P50},{row.P99},{row.Max}\n"))
            .Prepend("second,committed,p50_ms,p99_ms,max_ms\n"));
}
