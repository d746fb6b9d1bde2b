using HotStuff.Cluster;
using Microsoft.VisualBasic.FileIO;

namespace HotStuff.Laboratory;

/// <summary>Reads the CSV file of <c>bench --places</c>: one row per site, with its name and its one-way delays to all sites.</summary>
internal static class Places
{
    private const int MaxMs = 10_000;

    /// <summary>The delays in whole milliseconds, by site.</summary>
    /// <exception cref="ProblemException">The file is unreadable, or is not a square table.</exception>
    public static int[][] Load(string path)
    {
        var rows = RowsOf(path);
        if (rows.Count == 0)
            throw ProblemException.Usage($"{path} has no place");
        if (rows.Find(row => row.Length == 1) is [var line])
            throw ProblemException.Usage($"{path}: '{line}' has no comma; save the file as CSV, with commas between the cells");
        // With a header, the table has as many rows as columns.
        if (rows is [var header, .. var places] && header.Length == rows.Count
            && header.Skip(1).SequenceEqual(places.Select(row => row[0]), StringComparer.Ordinal))
        {
            rows = places;
        }

        return [.. rows.Select((row, index) => DelaysOf(path, row, index, rows.Count))];
    }

    private static List<string[]> RowsOf(string path)
    {
        try
        {
            using var csv = new TextFieldParser(new StringReader(BoundedFile.TextOf(BoundedFile.Read(path))))
            {
                Delimiters = [","],
                CommentTokens = ["#"],
            };
            List<string[]> rows = [];
            while (csv.ReadFields() is { } row)
                rows.Add(row);
            return rows.FindAll(row => Array.Exists(row, cell => cell.Length > 0));
        }
        catch (Exception e) when (FileErrors.Is(e) || e is FormatException or MalformedLineException)
        {
            throw ProblemException.Usage($"{path} cannot be read: {FileErrors.CauseOf(path, e)}");
        }
    }

    private static int[] DelaysOf(string path, string[] row, int index, int count)
    {
        if (row.Length != count + 1)
        {
            throw ProblemException.Usage(
                $"{path}: '{row[0]}' has {row.Length - 1} delays for {count} rows; allowed: one for each place, separated by commas, "
                + "and a header that names the places in the order of the rows");
        }

        return [.. row.Skip(1).Select((cell, column) => column == index && cell is "" or "-" ? 0 : DelayIn(cell))];

        int DelayIn(string cell) =>
            Units.TryParseDuration(cell, out var delay, out _, unit: "ms") && delay.TotalMilliseconds is >= 0 and <= MaxMs
                ? (int)Math.Round(delay.TotalMilliseconds, MidpointRounding.AwayFromZero)
                : throw ProblemException.Usage($"{path}: '{row[0]}' has the delay '{cell}'; allowed: 0 to {MaxMs} ms");
    }
}
